using Gossip.Simulation;
using Gossip.Simulation.Scenarios;
using static Gossip.SimulationTests.Messaging.MessagingFixture;

namespace Gossip.SimulationTests.Messaging;

/// <summary>With a gossip interval of zero, broadcasts travel only beside pings and acks.</summary>
public sealed class BroadcastWithoutGossipTests
{
    [Test]
    public void A_broadcast_that_fits_beside_no_probe_is_dropped_with_a_warning()
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = WithoutGossip(probeInterval: 1.Seconds(), log);
        BroadcastQueue queue = cluster.Nodes[0].Cluster.Broadcasts;
        Task<BroadcastOutcome> longest = queue.Enqueue(Noise(queue.MaximumMessageLength));

        List<Task<BroadcastOutcome>> others = [];
        for (int second = 0; second < 29; second++)
        {
            others.Add(queue.Enqueue(Noise(10)));
            cluster.Advance(1.Seconds());
        }

        Assert.That(longest.IsCompleted, Is.False);
        Assert.That(cluster.RunUntil(() => longest.IsCompleted, 3.Seconds()));
        Assert.That(longest.Result, Is.EqualTo(BroadcastOutcome.Dropped));
        Assert.That(cluster.Run(() => Task.WhenAll(others)), Is.All.EqualTo(BroadcastOutcome.Sent));
        Assert.That(DropsIn(log), Has.Exactly(1).Items.And.All.Contains("Dropped 1 broadcasts, because GossipInterval is zero"));
    }

    [Test]
    public void Without_probes_any_broadcast_is_dropped_with_a_warning()
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = WithoutGossip(probeInterval: TimeSpan.Zero, log);

        Task<BroadcastOutcome> broadcast = cluster.Nodes[0].Cluster.Broadcasts.Enqueue(Noise(10));

        Assert.That(cluster.RunUntil(() => broadcast.IsCompleted, 32.Seconds()));
        Assert.That(broadcast.Result, Is.EqualTo(BroadcastOutcome.Dropped));
        Assert.That(DropsIn(log), Has.Exactly(1).Items.And.All.Contains("there are no probes"));
    }

    [Test]
    public void Broadcasts_that_wait_for_minutes_behind_others_are_all_sent()
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = WithoutGossip(probeInterval: 1.Seconds(), log);
        BroadcastQueue queue = cluster.Nodes[0].Cluster.Broadcasts;

        Task<BroadcastOutcome[]> all = Task.WhenAll(Enumerable.Range(0, 200).Select(_ => queue.Enqueue(Noise(1000))));

        Assert.That(cluster.RunUntil(() => queue.Count == 0, 20.Minutes()));
        Assert.That(cluster.Run(() => all), Is.All.EqualTo(BroadcastOutcome.Sent));
    }

    [Test]
    public void A_broadcast_waits_for_probes_that_are_minutes_apart()
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = WithoutGossip(probeInterval: 2.Minutes(), log);

        Task<BroadcastOutcome> broadcast = cluster.Nodes[0].Cluster.Broadcasts.Enqueue(Noise(10));

        Assert.That(cluster.RunUntil(() => broadcast.IsCompleted, 20.Minutes()));
        Assert.That(broadcast.Result, Is.EqualTo(BroadcastOutcome.Sent));
    }

    private static VirtualCluster WithoutGossip(TimeSpan probeInterval, RecordedLog log) =>
        Joined(2, options => options with { GossipInterval = TimeSpan.Zero, ProbeInterval = probeInterval, LoggerFactory = log });

    private static string[] DropsIn(RecordedLog log) => [.. log.Lines.Where(line => line.StartsWith("Dropped", StringComparison.Ordinal))];
}
