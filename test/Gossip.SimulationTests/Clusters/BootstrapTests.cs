using Gossip.Members;
using Gossip.Simulation;

namespace Gossip.SimulationTests.Clusters;

/// <summary>Many nodes that join together through one seed, and many that return together.</summary>
[Category("Medium")]
public sealed class BootstrapTests
{
    [Test]
    [FewSeeds]
    public void Sixty_local_nodes_that_join_together_agree_within_5_seconds([Values(1, 2, 3, 4, 5)] int seed) =>
        Assert.That(SecondsUntilAllAgree(60, seed, GossipOptions.Local()), Is.LessThan(5), $"seed {seed}");

    [TestCase(1)]
    [TestCase(2)]
    [TestCase(3)]
    [Category("Long")]
    public void Two_hundred_nodes_that_join_together_agree_within_10_seconds(int seed) =>
        Assert.That(SecondsUntilAllAgree(200, seed, GossipOptions.Lan()), Is.LessThan(10), $"seed {seed}");

    [TestCase(1000, 10)]
    [TestCase(2000, 15)]
    [Category("Exhaustive")]
    public void A_large_cluster_that_joins_together_agrees_within(int nodes, int seconds)
    {
        double taken = SecondsUntilAllAgree(nodes, seed: 1, GossipOptions.Lan());

        TestContext.Out.WriteLine($"{nodes} nodes agree after {taken:0.0} virtual seconds");
        Assert.That(taken, Is.LessThan(seconds));
    }

    [Test]
    public void Nodes_wait_for_the_push_pull_when_joins_are_not_followed_up() =>
        Assert.That(
            SecondsUntilAllAgree(60, seed: 1, GossipOptions.Local() with { Rules = ProtocolRules.Memberlist }), Is.GreaterThan(10));

    [Test]
    public void A_cluster_at_rest_exchanges_no_more_than_the_interval_says()
    {
        using var cluster = VirtualCluster.Start(20, seed: 1);
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromSeconds(30)));
        cluster.Advance(TimeSpan.FromSeconds(10));
        long before = cluster.Network.Statistics.Connections;

        cluster.Advance(TimeSpan.FromMinutes(10));

        Assert.That(cluster.Network.Statistics.Connections - before, Is.EqualTo(20 * 20).Within(20));
    }

    [TestCase(20)]
    [TestCase(100)]
    [Category("Long")]
    [Category("Release")]
    public void Steady_growth_costs_each_node_two_exchanges_for_each_tenth(int nodes)
    {
        const int Seconds = 60;
        // Watches of new members are connections too.
        GossipOptions options = GossipOptions.Lan() with { Rules = ProtocolRules.All with { DetectCrashes = false } };
        using var cluster = new VirtualCluster(seed: 1, options) { KeepsEvents = false };
        VirtualNode[] all = [.. cluster.AddAcquainted([.. Enumerable.Range(0, nodes).Select(i => $"old-{i}")])];
        cluster.Advance(TimeSpan.FromMinutes(1));
        long before = cluster.Network.Statistics.Connections;

        for (int i = 0; i < Seconds; i++)
        {
            VirtualNode next = cluster.AddNode($"new-{i}");
            cluster.Simulator.Start(() => next.JoinAsync(all[i % nodes]));
            cluster.Advance(TimeSpan.FromSeconds(1));
        }

        double exchanges = (double)(cluster.Network.Statistics.Connections - before - Seconds) / (nodes + (Seconds / 2));
        double tenths = Math.Log((double)(nodes + Seconds) / nodes, 1.1);
        TestContext.Out.WriteLine($"{nodes} nodes and one more each second for {Seconds} s: {exchanges:F1} exchanges for each node, {tenths:F1} tenths");
        Assert.That(exchanges, Is.LessThan(2 * (tenths + 1)));
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromSeconds(5)), "all know all");
    }

    private static double SecondsUntilAllAgree(int nodes, int seed, GossipOptions options)
    {
        using var cluster = new VirtualCluster(seed, options) { KeepsEvents = false };
        for (int i = 0; i < nodes; i++)
        {
            cluster.AddNode();
        }

        TimeSpan started = cluster.Elapsed;
        cluster.JoinAll();
        while (!cluster.AllAgree())
        {
            cluster.Advance(TimeSpan.FromMilliseconds(100));
            Assert.That(cluster.Elapsed - started, Is.LessThan(TimeSpan.FromMinutes(3)), $"seed {seed}");
        }

        return (cluster.Elapsed - started).TotalSeconds;
    }
}
