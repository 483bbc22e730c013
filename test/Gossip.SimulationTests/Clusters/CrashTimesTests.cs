using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;

namespace Gossip.SimulationTests.Clusters;

/// <summary>Measures the tables about crashes in docs/measurements/reliability.md. Run by name.</summary>
[Explicit("measures")]
public sealed class CrashTimesTests
{
    private static readonly LinkConditions Lossy = new() { PacketLoss = 0.3 };

    [TestCase(5, 100, 1)]
    [TestCase(100, 10, 10)]
    [TestCase(1000, 1, 100)]
    public void All_members_learn_that_a_process_has_ended(int nodes, int seeds, int crashesOfSeed)
    {
        Measure("no loss", _ => { }, crashesOfSeed);
        int fewer = Math.Min(crashesOfSeed, 20);
        Measure("each node refuses one other", RefuseInPairs, fewer);
        Measure("30 % of packets lost", cluster => cluster.Network.Conditions = Lossy, fewer);
        if (nodes <= 100)
        {
            Measure("30 % of packets and of TCP segments lost", cluster => cluster.Network.Conditions = Lossy with { StreamLoss = 0.3 }, fewer);
        }

        void Measure(string network, Action<VirtualCluster> disturb, int crashes)
        {
            List<(double Suspected, double Failed, double Known)> times = [];
            for (int seed = 1; seed <= seeds; seed++)
            {
                using VirtualCluster cluster = Start(nodes, seed, GossipOptions.Lan());
                disturb(cluster);
                cluster.Advance(10.Seconds());
                times.AddRange(cluster.Nodes.Skip(seed % 5).Take(crashes).Select(node => Crash(cluster, node)));
            }

            double[] known = [.. times.Select(time => time.Known).Order()];
            TestContext.Out.WriteLine(
                $"| {nodes:N0} | {network} | {known.Length} | {Median(times.Select(time => time.Suspected)):0.00} | {Median(times.Select(time => time.Failed)):0.00} "
                + $"| {Median(known):0.00} | {known[(int)Math.Ceiling(0.99 * known.Length) - 1]:0.00} | {known[^1]:0.00} |");
        }
    }

    [Test]
    public void A_host_that_refuses_all_connections_rarely_fails([Values(0, 0.1, 0.3)] double loss, [Values] bool detectsCrashes)
    {
        int failures = 0;
        for (int seed = 1; seed <= 10; seed++)
        {
            using VirtualCluster cluster = Start(
                10, seed, GossipOptions.Lan() with { Limits = detectsCrashes ? new() : new() { RestartTime = Timeout.InfiniteTimeSpan } });
            cluster.Network.Conditions = new LinkConditions { PacketLoss = loss };
            foreach (VirtualNode other in cluster.Nodes.Skip(1))
            {
                cluster.Network.SetLink(other.Transport, cluster.Nodes[0].Transport, cluster.Network.Conditions with { RefusesConnections = true });
            }

            cluster.Advance(TimeSpan.FromMinutes(30));
            failures += cluster.Nodes.SelectMany(node => node.Events).OfType<MemberFailed>().DistinctBy(failed => failed.Member.Incarnation).Count();
        }

        TestContext.Out.WriteLine($"| {loss:P0} | {(detectsCrashes ? "on" : "off")} | {failures} |");
        Assert.That(failures, Is.AtMost(30), "once in ten minutes, seeds 1 to 10");
    }

    private static VirtualCluster Start(int nodes, int seed, GossipOptions options)
    {
        var cluster = new VirtualCluster(seed, options) { KeepsEvents = nodes <= 10 };
        VirtualNode[] all = [.. cluster.AddAcquainted([.. Enumerable.Range(0, nodes).Select(i => $"node-{seed}-{i}")])];
        Assert.That(all, Has.Length.EqualTo(nodes));
        return cluster;
    }

    private static void RefuseInPairs(VirtualCluster cluster)
    {
        var refuses = new LinkConditions { RefusesConnections = true, PacketLoss = 1 };
        for (int i = 0; i < cluster.Nodes.Count / 2; i++)
        {
            cluster.Network.SetLink(cluster.Nodes[i].Transport, cluster.Nodes[^(i + 1)].Transport, refuses);
            cluster.Network.SetLink(cluster.Nodes[^(i + 1)].Transport, cluster.Nodes[i].Transport, refuses);
        }
    }

    private static (double Suspected, double Failed, double Known) Crash(VirtualCluster cluster, VirtualNode crashed)
    {
        TimeSpan began = cluster.Elapsed;
        crashed.Crash(CrashKind.ProcessLost);
        return (
            Until(() => cluster.RunningNodes.Any(node => node.StateOf(crashed) != MemberState.Alive)),
            Until(() => cluster.RunningNodes.Any(node => !node.Sees(crashed))),
            Until(() => cluster.RunningNodes.All(node => !node.Sees(crashed))));

        double Until(Func<bool> condition)
        {
            while (!condition())
            {
                Assert.That(cluster.Elapsed - began, Is.LessThan(120.Seconds()), crashed.Name);
                cluster.Advance(TimeSpan.FromMilliseconds(10));
            }

            return (cluster.Elapsed - began).TotalSeconds;
        }
    }

    private static double Median(IEnumerable<double> values) => values.Order().ElementAt(values.Count() / 2);
}
