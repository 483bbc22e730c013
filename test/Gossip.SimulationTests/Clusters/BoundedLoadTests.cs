using Gossip.Members;
using Gossip.Simulation;
using Gossip.Simulation.Scenarios;

namespace Gossip.SimulationTests.Clusters;

/// <summary>What a node starts after a fault of the whole cluster does not grow with the cluster.</summary>
[Category("Long")]
public sealed class BoundedLoadTests
{
    private const int WindowSeconds = 5;

    public enum Trouble
    {
        PauseOfAll,
        PauseOfHalf,
        StepOfClocks,
        Partition,
        LongPartition,
    }

    [TestCase(Trouble.PauseOfAll)]
    [TestCase(Trouble.PauseOfHalf, Category = "Release")]
    [TestCase(Trouble.StepOfClocks, Category = "Release")]
    [TestCase(Trouble.Partition, Category = "Release")]
    [TestCase(Trouble.LongPartition, Category = "Release")]
    public void A_node_is_at_most_twice_as_busy_with_four_times_the_members(Trouble trouble)
    {
        Load small = Measure(trouble, members: 100), large = Measure(trouble, members: 400);

        TestContext.Out.WriteLine($"{trouble}: {small} with 100 members, {large} with 400");
        Assert.That(large.Pings, Is.LessThanOrEqualTo(2 * small.Pings));
        Assert.That(large.Connections, Is.LessThanOrEqualTo(2 * small.Connections));
    }

    /// <returns>The busiest five seconds after the fault, averaged over the nodes.</returns>
    private static Load Measure(Trouble trouble, int members)
    {
        using var cluster = new VirtualCluster(seed: 1, GossipOptions.Lan() with { EnableCompression = false }) { KeepsEvents = false };
        List<CountingTransport> transports = [];
        for (int i = 0; i < members; i++)
        {
            cluster.AddNode($"{trouble}-{i}", options =>
            {
                transports.Add(new CountingTransport(options.Transport!));
                return options with { Transport = transports[^1] };
            });
        }

        cluster.JoinAll();
        cluster.Advance(20.Seconds());
        Assert.That(cluster.AllAgree());
        Cause(trouble, cluster);

        List<(int Pings, int Dials)[]> counts = [];
        int lastDifference = 0;
        for (int second = 0; second <= lastDifference + 60; second++)
        {
            Assert.That(lastDifference, Is.LessThan(120), "the views agree");
            counts.Add([.. transports.Select(transport => (transport.Pings, transport.Dials))]);
            cluster.Advance(1.Seconds());
            lastDifference = cluster.AllAgree() ? lastDifference : second + 1;
        }

        AssertRecovered(cluster);
        return new Load(Busiest(count => count.Pings), Busiest(count => count.Dials), lastDifference);

        double Busiest(Func<(int Pings, int Dials), int> of) => Enumerable.Range(0, members).Average(node =>
            counts.Zip(counts.Skip(WindowSeconds), (before, after) => of(after[node]) - of(before[node])).Max());
    }

    private static void Cause(Trouble trouble, VirtualCluster cluster)
    {
        bool hitsAll = trouble is Trouble.PauseOfAll or Trouble.StepOfClocks;
        List<VirtualNode> hit = [.. cluster.Nodes.Skip(hitsAll ? 0 : cluster.Nodes.Count / 2)];
        switch (trouble)
        {
            case Trouble.StepOfClocks:
                hit.ForEach(node => node.JumpClock(60.Seconds()));
                break;
            case Trouble.PauseOfAll or Trouble.PauseOfHalf:
                hit.ForEach(node => node.Pause());
                cluster.Advance(20.Seconds());
                hit.ForEach(node => node.Resume());
                break;
            default:
                // After the long one, the sides have forgotten each other.
                cluster.Network.Divide(hit.Select(node => node.Transport));
                cluster.Advance(trouble == Trouble.Partition ? 20.Seconds() : 150.Seconds());
                cluster.Network.Heal();
                break;
        }
    }

    /// <summary>Checks that the work was only delayed: every node is healthy, watches its members, and tells newcomers of all.</summary>
    private static void AssertRecovered(VirtualCluster cluster)
    {
        Assert.That(cluster.Nodes.Select(node => node.Cluster.HealthScore), Has.All.Zero);
        foreach (VirtualNode node in cluster.Nodes)
        {
            using var watches = MetricRecorder.OfNode(node.Name, "gossip.watch.active");
            Member[] next = WatchRings.NextAfter(node.Name, node.Cluster.Members.Where(member => member.Name != node.Name));
            Assert.That(watches.Total, Is.EqualTo(next.Distinct().Count()), node.Name);
        }

        VirtualNode seed = cluster.Nodes[^1], newcomer = cluster.AddNode();
        cluster.Run(() => newcomer.JoinAsync(seed));
        Assert.That(newcomer.Cluster.AliveCount, Is.EqualTo(cluster.Nodes.Count));
    }

    private sealed record Load(double Pings, double Connections, int SecondsToAgree);
}
