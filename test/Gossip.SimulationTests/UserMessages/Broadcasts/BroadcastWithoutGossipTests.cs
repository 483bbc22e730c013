using Gossip.Simulation;
using Gossip.Simulation.Scenarios;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.UserMessages.Broadcasts;

/// <summary>With a gossip interval of zero, broadcasts travel beside pings and acks.</summary>
public sealed class BroadcastWithoutGossipTests
{
    [Test]
    public void A_broadcast_that_fits_beside_no_probe_gets_packets_of_its_own()
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = WithoutGossip(probeInterval: 1.Seconds(), log, nodes: 5);
        List<UserMessage>[] inboxes = [.. cluster.Nodes.Skip(1).Select(cluster.Read)];
        BroadcastQueue queue = cluster.Nodes[0].Cluster.Broadcasts;

        Task<BroadcastOutcome> longest = queue.Enqueue(Noise(queue.MaximumMessageLength));
        cluster.Advance(15.Seconds());

        Assert.That(inboxes, Has.All.Count.EqualTo(1));
        Assert.That(cluster.Run(() => longest), Is.EqualTo(BroadcastOutcome.Sent));
    }

    [Test]
    public void Short_broadcasts_that_fit_beside_probes_do_not_keep_a_long_one_waiting()
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = WithoutGossip(probeInterval: 1.Seconds(), log);
        List<UserMessage> received = cluster.Read(cluster.Nodes[1]);
        BroadcastQueue queue = cluster.Nodes[0].Cluster.Broadcasts;

        _ = queue.Enqueue(Noise(queue.MaximumMessageLength));
        for (int second = 0; second < 15; second++)
        {
            _ = queue.Enqueue(Noise(10));
            cluster.Advance(1.Seconds());
        }

        Assert.That(received.Select(message => message.Payload.Length), Does.Contain(queue.MaximumMessageLength));
    }

    [Test]
    public void Without_probes_any_broadcast_is_dropped_with_a_warning()
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = WithoutGossip(probeInterval: TimeSpan.Zero, log);

        Task<BroadcastOutcome> broadcast = cluster.Nodes[0].Cluster.Broadcasts.Enqueue(Noise(10));

        Assert.That(cluster.RunUntil(() => broadcast.IsCompleted, 29.Seconds()), Is.False);
        Assert.That(cluster.RunUntil(() => broadcast.IsCompleted, 3.Seconds()));
        Assert.That(broadcast.Result, Is.EqualTo(BroadcastOutcome.Dropped));
        Assert.That(DropsIn(log), Has.Exactly(1).Items.And.All.Contains("GossipInterval and ProbeInterval are zero"));
    }

    [Test]
    public void Broadcasts_that_wait_for_minutes_for_their_turn_on_acks_are_all_sent()
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = WithoutGossip(probeInterval: TimeSpan.Zero, log, nodes: 1);
        cluster.AddNode();
        cluster.JoinAll();
        BroadcastQueue queue = cluster.Nodes[0].Cluster.Broadcasts;

        Task<BroadcastOutcome[]> all = Task.WhenAll(Enumerable.Range(0, 100).Select(_ => queue.Enqueue(Noise(1000))));

        Assert.That(cluster.RunUntil(() => queue.Count == 0, 20.Minutes()));
        Assert.That(cluster.Run(() => all), Is.All.EqualTo(BroadcastOutcome.Sent));
    }

    private static VirtualCluster WithoutGossip(TimeSpan probeInterval, RecordedLog log, int nodes = 2) =>
        Joined(nodes, options => options with { GossipInterval = TimeSpan.Zero, ProbeInterval = probeInterval, LoggerFactory = log });

    private static string[] DropsIn(RecordedLog log) => [.. log.Lines.Where(line => line.StartsWith("Dropped", StringComparison.Ordinal))];
}
