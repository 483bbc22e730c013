using Gossip.Scheduling;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.UserMessages.Broadcasts;

/// <summary>A node with seeds broadcasts as soon as it has started.</summary>
public sealed class FirstBroadcastTests
{
    [Test]
    public void A_broadcast_waits_for_the_first_join_and_reaches_every_member([Values(1, 4)] int members, [Values(0, 1, 4)] int seconds)
    {
        using VirtualCluster cluster = Joined(members);
        cluster.Advance(10.Seconds());
        List<UserMessage>[] received = [.. cluster.Nodes.Select(cluster.Read)];
        var slowSeeds = new SlowSeeds($"{cluster.Nodes[0].EndPoint}", seconds.Seconds(), cluster.Simulator.Time);
        VirtualNode node = cluster.AddNode(configure: options => options with { SeedProvider = slowSeeds });

        BroadcastOutcome outcome = cluster.Run(() => node.Cluster.BroadcastAsync(Bytes("first")));
        cluster.Advance(5.Seconds());

        Assert.That(outcome, Is.EqualTo(BroadcastOutcome.Sent));
        Assert.That(received.Select(messages => messages.Count), Has.All.EqualTo(1));
    }

    [TestCase(CrashKind.ProcessLost, 1)]
    [TestCase(CrashKind.MachineLost, 11)]
    public void A_broadcast_has_no_members_once_the_first_join_has_failed(CrashKind kind, double seconds)
    {
        using VirtualCluster cluster = Joined(1);
        cluster.Nodes[0].Crash(kind);
        VirtualNode node = cluster.AddNode(configure: options => options with { Seeds = [$"{cluster.Nodes[0].EndPoint}"] });
        TimeSpan started = cluster.Elapsed;

        BroadcastOutcome outcome = cluster.Run(() => node.Cluster.BroadcastAsync(Bytes("first")));

        Assert.That(outcome, Is.EqualTo(BroadcastOutcome.NoMembers));
        Assert.That(cluster.Elapsed - started, Is.LessThan(TimeSpan.FromSeconds(seconds)));
    }

    private sealed class SlowSeeds(string seed, TimeSpan delay, TimeProvider time) : ISeedProvider
    {
        public async ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken)
        {
            await time.DelayAsync(delay, cancellationToken);
            return [seed];
        }
    }
}
