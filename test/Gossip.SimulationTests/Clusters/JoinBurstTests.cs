using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.SimulationTests.Clusters;

/// <summary>What it costs when many nodes join through one seed in quick succession.</summary>
public sealed class JoinBurstTests
{
    private const int Nodes = 80;

    /// <summary>The joins of a burst whose answers do not wait.</summary>
    private const int Few = 32;

    [Test]
    public void All_but_the_first_few_know_every_node_when_their_join_returns([Values(1, 128)] int turns)
    {
        using VirtualCluster cluster = Strangers(Nodes, GossipOptions.Lan() with { Limits = new() { MaximumPushPulls = turns } });

        (TimeSpan Took, int Known)[] joins = Join(cluster, apart: TimeSpan.FromMilliseconds(5));

        Assert.That(joins[Few..].Select(join => join.Known), Has.All.EqualTo(Nodes));
        Assert.That(joins[..Few].Select(join => join.Took), Has.All.LessThan(TimeSpan.FromMilliseconds(20)));
    }

    [Test]
    public void The_first_few_know_every_node_right_after_the_last_join()
    {
        using VirtualCluster cluster = Strangers(Nodes);
        Join(cluster, apart: TimeSpan.FromMilliseconds(1));

        cluster.Advance(TimeSpan.FromMilliseconds(50));

        Assert.That(cluster.Nodes.Select(node => node.Cluster.Members.Count), Has.All.EqualTo(Nodes));
    }

    [Test]
    public void No_answer_waits_for_longer_than_a_fifth_of_the_stream_timeout()
    {
        using VirtualCluster cluster = Strangers(Nodes);

        (TimeSpan Took, int Known)[] joins = Join(cluster, apart: TimeSpan.FromMilliseconds(100));

        Assert.That(joins.Max(join => join.Took).TotalSeconds, Is.EqualTo(2).Within(0.02));
    }

    [Test]
    public void Joins_with_pauses_between_them_are_answered_immediately()
    {
        using VirtualCluster cluster = Strangers(Few + 8);

        Assert.That(Join(cluster, apart: TimeSpan.FromMilliseconds(250)).Select(join => join.Took), Has.All.LessThan(TimeSpan.FromMilliseconds(20)));
    }

    [Test]
    public void A_seed_that_shuts_down_ends_the_joins_that_wait()
    {
        using VirtualCluster cluster = Strangers(Nodes);
        var joins = new List<Task>();
        cluster.Run(async () =>
        {
            joins.AddRange(cluster.Nodes.Skip(1).Select(node => node.JoinAsync(cluster.Nodes[0])));
            await Task.Delay(TimeSpan.FromMilliseconds(100), cluster.Simulator.Time);
            await cluster.Nodes[0].Cluster.ShutdownAsync();
        });

        cluster.Advance(TimeSpan.FromSeconds(2));

        Assert.That(joins.Count(join => join.Exception?.InnerException is JoinFailedException), Is.EqualTo(Nodes - 1 - Few));
    }

    [Test]
    public void Nodes_that_join_together_open_few_connections()
    {
        using VirtualCluster cluster = Strangers(Nodes);

        cluster.JoinAll();
        cluster.Advance(TimeSpan.FromSeconds(6));

        // The join, four watches, and for the first few some exchanges and earlier watches.
        Assert.That(cluster.AllAgree());
        Assert.That((double)cluster.Network.Statistics.Connections / Nodes, Is.LessThan(10));
    }

    [Test]
    public void A_crash_two_seconds_after_all_agree_is_known_within_a_second([Values(1, Nodes - 1)] int victim)
    {
        using VirtualCluster cluster = Strangers(Nodes);
        cluster.JoinAll();
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromSeconds(5)));
        cluster.Advance(TimeSpan.FromSeconds(2));

        cluster.Nodes[victim].Crash(CrashKind.ProcessLost);
        cluster.Advance(TimeSpan.FromSeconds(1));

        Assert.That(cluster.RunningNodes.Select(node => node.StateOf(cluster.Nodes[victim])), Has.All.EqualTo(MemberState.Failed));
    }

    private static VirtualCluster Strangers(int nodes, GossipOptions? options = null)
    {
        var cluster = new VirtualCluster(seed: 1, options) { KeepsEvents = false };
        for (int i = 0; i < nodes; i++)
        {
            cluster.AddNode();
        }

        return cluster;
    }

    /// <summary>Joins all through the first node.</summary>
    /// <returns>How long each join took, and how many members its node knew then.</returns>
    private static (TimeSpan Took, int Known)[] Join(VirtualCluster cluster, TimeSpan apart) =>
        cluster.Run(() => Task.WhenAll(cluster.Nodes.Skip(1).Select(async (node, i) =>
        {
            await Task.Delay(i * apart, cluster.Simulator.Time);
            TimeSpan started = cluster.Elapsed;
            await node.JoinAsync(cluster.Nodes[0]);
            return (cluster.Elapsed - started, node.Cluster.AliveCount);
        })));
}
