using Gossip.Messaging;
using Gossip.Simulation;
using Gossip.Simulation.Scenarios;

namespace Gossip.TelemetryTests;

/// <summary>The alerts on nodes that are slow, or have too much to do.</summary>
internal sealed class LoadAlertTests : AlertTest
{
    [Test]
    public async Task A_node_that_keeps_stalling_fires_as_slow_and_overloaded()
    {
        VirtualNode node = Start("a");
        Simulation.AddNode();
        Simulation.AddNode();
        Simulation.JoinAll();

        await PassAsync(minutes: 20, () => KeepStalling(node));

        History.ExpectFiring(("GossipNodeSlow", ["a"]), ("GossipNodeOverloaded", ["a"]));
        History.ExpectSummary(
            "GossipNodeSlow", "gossip_health_score", "a is slow or badly connected. Check its CPU limit and its network.");
        await History.VerifyAsync();
    }

    [Test]
    public async Task A_node_that_stalls_for_minutes_and_then_ends_fires_nothing()
    {
        VirtualNode node = Start("a");
        Simulation.AddNode();
        Simulation.JoinAll();

        await PassAsync(minutes: 3, () => KeepStalling(node));
        Assert.That(node.Cluster.HealthScore, Is.GreaterThan(2));
        node.Crash();
        await PassAsync(minutes: 17);

        History.ExpectNoneHasFired();
        await History.VerifyAsync();
    }

    [Test]
    public async Task False_suspicions_fire_only_if_they_go_on()
    {
        VirtualNode node = Start("a");
        VirtualNode stalling = Simulation.AddNode();
        Simulation.AddNode();
        Simulation.JoinAll();

        await VerifyOnlyRepetitionFiresAsync("GossipFalseSuspicions", () =>
        {
            stalling.Stall();
            Assert.That(Simulation.RunUntil(() => node.StateOf(stalling) == MemberState.Suspect, 30.Seconds()));
            stalling.Resume();
        });
    }

    [Test]
    public async Task Dropped_packets_fire_only_if_they_go_on()
    {
        VirtualNode node = Start("a");
        VirtualNode stranger = Simulation.AddNode(configure: options => options with { Label = "another cluster" });

        await VerifyOnlyRepetitionFiresAsync(
            "GossipMessagesDropped", () => Simulation.Run(() => stranger.Cluster.SendAsync(node.Cluster.LocalMember, new byte[1])));
    }

    [Test]
    public async Task Broadcasts_that_wait_for_a_slow_reader_fire_only_if_that_goes_on()
    {
        VirtualNode node = Start("a");
        VirtualNode reader = Simulation.AddNode(configure: options => options with { Limits = new() { InboxDepth = 4 } });
        Simulation.JoinAll();
        _ = reader.Start(async stopping =>
        {
            await foreach (UserMessage _ in reader.Cluster.ReceiveAsync(stopping))
            {
                await Task.Delay(100.Milliseconds(), reader.Time, stopping);
            }
        });

        await VerifyOnlyRepetitionFiresAsync(
            "GossipBroadcastsWaiting",
            () => Simulation.Run(() => Task.WhenAll(Enumerable.Range(0, 30).Select(_ => node.Cluster.BroadcastAsync(new byte[1])))));
    }

    [Test]
    public async Task Evictions_fire_only_if_they_go_on()
    {
        ReplicatedMap<byte[]> map = MessengerOf(StartInstance("a")).Map<byte[]>("carts", new() { MaximumMemory = 1 << 20 });

        await VerifyOnlyRepetitionFiresAsync("GossipMapEvicting", () => Simulation.Run(async () =>
        {
            for (int entry = 0; entry < 30; entry++)
            {
                await map.SetAsync($"{Simulation.Elapsed} {entry}", new byte[50_000]);
            }
        }));
    }

    [TestCase(15, false)]
    [TestCase(17, true)]
    public async Task A_state_fires_from_16_MiB(int mebibytes, bool fires)
    {
        static GossipOptions ExchangeOnce(GossipOptions options) =>
            options with { EnableCompression = false, PushPullInterval = TimeSpan.FromDays(1) };
        Start("a", options => ExchangeOnce(options) with { StateExchange = new FixedState(new byte[mebibytes << 20]) });
        Simulation.AddNode(configure: ExchangeOnce);
        Simulation.JoinAll();

        await PassAsync(minutes: 12);

        History.ExpectFiring(("GossipStateTooLarge", fires ? ["a"] : []));
        await History.VerifyAsync();
    }

    /// <summary>Lets a minute pass in which a node gets almost no processor time.</summary>
    private void KeepStalling(VirtualNode node)
    {
        for (int stall = 0; stall < 20; stall++)
        {
            node.Pause();
            Simulation.Advance(2990.Milliseconds());
            node.Resume();
            Simulation.Advance(10.Milliseconds());
        }
    }

    /// <summary>Lets a fault happen once, and later in every minute. Only the latter fires, on the node "a".</summary>
    private async Task VerifyOnlyRepetitionFiresAsync(string alert, Action fault)
    {
        await PassAsync(minutes: 1);
        await PassAsync(minutes: 1, fault);
        await PassAsync(minutes: 17);
        History.ExpectNoneHasFired();

        await PassAsync(minutes: 17, fault);
        History.ExpectFiring((alert, ["a"]));

        await PassAsync(minutes: 6);
        History.ExpectFiring();
        await History.VerifyAsync();
    }

    private sealed class FixedState(byte[] content) : IStateExchange
    {
        public ValueTask<ReadOnlyMemory<byte>> GetLocalStateAsync(bool join, CancellationToken cancellationToken) => new(content);

        public ValueTask MergeRemoteStateAsync(ReadOnlyMemory<byte> state, bool join, CancellationToken cancellationToken) => default;
    }
}
