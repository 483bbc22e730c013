using Gossip.Simulation;
using Gossip.Simulation.Scenarios;
using Gossip.SimulationTests.Diagnostics;
using Gossip.UserMessages.Broadcasts;

namespace Gossip.SimulationTests.UserMessages.Broadcasts;

/// <summary>More broadcasts than the network, the queue, the memory for repair or a reader can take.</summary>
public sealed class BroadcastLoadTests
{
    [Test]
    [Category("Medium")]
    public void A_flood_fills_a_slow_line_and_makes_no_member_suspect([Values(4, 20)] int members)
    {
        const int BytesPerSecond = 250_000;
        using var audience = new Audience(members, relays: true, configure: options => options with { ReportSuspicions = true });
        audience.Sender.Transport.BytesPerSecond = BytesPerSecond;

        audience.SendBurst(15 * BytesPerSecond / 1000 / (members - 1), length: 1000);
        for (int second = 0; second < 20; second++)
        {
            // Throws if it takes longer than a probe may.
            audience.Cluster.Run(() => audience.Sender.Cluster.PingAsync(audience.Last.Cluster.LocalMember));
            audience.Cluster.Advance(1.Seconds());
        }

        audience.AssertComplete();
        Assert.That(audience.Cluster.Nodes.SelectMany(node => node.Events), Has.None.InstanceOf<MemberSuspected>());
        Assert.That(audience.Log.Lines, Has.Some.Contains("broadcasts are queued"));
    }

    [Test]
    public void A_full_queue_is_counted_and_logged_at_both_ends()
    {
        using var sender = MetricRecorder.OfNode("full-node-0");
        using var receiver = MetricRecorder.OfNode("full-node-1");
        using var audience = new Audience(2, relays: false, configure: options =>
            options with { NodeName = $"full-{options.NodeName}", Limits = new() { BroadcastQueueDepth = 20 } });

        Task<BroadcastOutcome>[] sent = audience.SendBurst(50);
        audience.Cluster.Advance(1.Seconds());

        Assert.That(audience.NumbersAt(audience.Last), Is.EqualTo(Enumerable.Range(30, 20)));
        Assert.That(sent[..30].Select(each => each.Result), Has.All.EqualTo(BroadcastOutcome.Dropped));
        Assert.That((sender["gossip.broadcasts.dropped"], receiver["gossip.broadcasts.missed"]), Is.EqualTo((30, 30)));
        Assert.That(audience.Log.Lines, Has.One.Contains("Dropped 30 broadcasts").And.One.Contains("has missed broadcasts"));
    }

    [Test]
    public void A_reader_that_is_slower_than_the_network_slows_the_sender([Values] bool relays, [Values(40, 1024)] int depth)
    {
        using var audience = new Audience(1, relays);
        VirtualNode slow = audience.Join("slow", options =>
            options with { MessageRelay = relays ? new RelayOnce() : null, Limits = new() { InboxDepth = depth } });
        List<int> received = [];
        audience.Cluster.Simulator.Start(async () =>
        {
            await foreach (UserMessage message in slow.Cluster.ReceiveAsync())
            {
                received.Add(Audience.NumberOf(message));
                await Task.Delay(TimeSpan.FromMilliseconds(10), audience.Cluster.Simulator.Time);
            }
        });

        audience.SendBurst(depth + 360);
        audience.Cluster.Advance((5 + (depth / 100)).Seconds());

        Assert.That(received.Order(), Is.EqualTo(Enumerable.Range(0, depth + 360)));
    }

    [Test]
    public void A_member_that_does_not_read_misses_broadcasts_and_fetches_the_state()
    {
        var state = new CountedState();
        using var metrics = MetricRecorder.OfNode("deaf");
        using var audience = new Audience(2, relays: true, configure: new CountedState().Use);
        audience.Join("deaf", options => state.Use(options) with { Limits = new() { InboxDepth = 10 } });
        int merges = state.Merges;

        audience.SendBurst(100);
        audience.Cluster.Advance(2.Seconds());

        audience.AssertComplete();
        Assert.That(audience.Sender.Cluster.Broadcasts.Count, Is.Zero);
        Assert.That((metrics["gossip.broadcasts.missed"], state.Merges), Is.EqualTo((90, merges + 1)));
    }

    [TestCase(40, 30, 0)]
    [TestCase(2, 36_000, BroadcastHistory.MostLackedBytes / 1000, Category = "Medium")]
    public void A_member_fetches_the_state_if_what_it_lacks_is_no_longer_kept(int seconds, int count, int mostKept)
    {
        var state = new CountedState();
        using var audience = new Audience(2, relays: false, configure: new CountedState().Use);
        audience.Read(audience.Join("absent", state.Use));
        int merges = state.Merges;

        using (audience.Cluster.Network.Divide([audience.Last.Transport]))
        {
            // Each burst fits into the queue.
            for (int sent = 0; sent < count; sent += 9000)
            {
                audience.SendBurst(Math.Min(9000, count), length: 1000);
                audience.Cluster.Advance(seconds.Seconds());
            }
        }

        audience.Cluster.Advance(3.Seconds());
        Assert.That(audience.NumbersAt(audience.Last), Has.Length.InRange(mostKept / 2, mostKept));
        Assert.That(state.Merges, Is.GreaterThan(merges));
        Assert.That(audience.Log.Lines, Has.One.Contains("has missed broadcasts"));
    }

    [Test]
    public void No_packet_follows_once_a_broadcast_is_no_longer_kept()
    {
        using var audience = new Audience(6, relays: true, configure: new CountedState().Use);
        audience.SendFor(seconds: 2);
        audience.Cluster.Advance(31.Seconds());
        long packets = audience.Cluster.Network.Statistics.PacketsSent;

        audience.Cluster.Advance(60.Seconds());

        Assert.That(audience.Cluster.Network.Statistics.PacketsSent, Is.EqualTo(packets));
    }

    private sealed class CountedState : IStateExchange
    {
        public int Merges { get; private set; }

        /// <summary>Also turns off the other reasons for an exchange.</summary>
        public GossipOptions Use(GossipOptions options) =>
            options with { StateExchange = this, PushPullInterval = TimeSpan.Zero, ProbeInterval = TimeSpan.Zero };

        public ValueTask<ReadOnlyMemory<byte>> GetLocalStateAsync(bool join, CancellationToken cancellationToken) => new(new byte[1]);

        public ValueTask MergeRemoteStateAsync(ReadOnlyMemory<byte> state, bool join, CancellationToken cancellationToken)
        {
            Merges++;
            return default;
        }
    }
}
