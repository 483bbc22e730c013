using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;

namespace Gossip.SimulationBench;

/// <summary>Measures the table about crashes in docs/measurements/reliability.md.</summary>
internal static class CrashTimes
{
    private static readonly LinkConditions Lossy = new() { PacketLoss = 0.3 };
    private static readonly (int Nodes, int Seeds, int CrashesOfSeed)[] Sizes = [(5, 100, 1), (100, 10, 10), (1000, 1, 100)];

    public static void Print(int largest)
    {
        foreach ((int nodes, int seeds, int crashesOfSeed) in Sizes.Where(size => size.Nodes <= largest))
        {
            PrintRows(nodes, seeds, crashesOfSeed);
        }
    }

    private static void PrintRows(int nodes, int seeds, int crashesOfSeed)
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
                using VirtualCluster cluster = Start(nodes, seed);
                disturb(cluster);
                cluster.Advance(10.Seconds());
                times.AddRange(cluster.Nodes.Skip(seed % 5).Take(crashes).Select(node => Crash(cluster, node)));
            }

            double[] known = [.. times.Select(time => time.Known).Order()];
            Console.WriteLine(
                $"| {nodes:N0} | {network} | {known.Length} | {Median(times.Select(time => time.Suspected)):0.00} | {Median(times.Select(time => time.Failed)):0.00} "
                + $"| {Median(known):0.00} | {known[(int)Math.Ceiling(0.99 * known.Length) - 1]:0.00} | {known[^1]:0.00} |");
        }
    }

    private static VirtualCluster Start(int nodes, int seed)
    {
        var cluster = new VirtualCluster(seed, GossipOptions.Lan()) { KeepsEvents = false };
        _ = cluster.AddAcquainted([.. Enumerable.Range(0, nodes).Select(i => $"node-{seed}-{i}")]).ToList();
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
                if (cluster.Elapsed - began >= 120.Seconds())
                {
                    throw new TimeoutException($"The crash of {crashed.Name} is not known to all members after two minutes.");
                }

                cluster.Advance(TimeSpan.FromMilliseconds(10));
            }

            return (cluster.Elapsed - began).TotalSeconds;
        }
    }

    private static double Median(IEnumerable<double> values) => values.Order().ElementAt(values.Count() / 2);
}
