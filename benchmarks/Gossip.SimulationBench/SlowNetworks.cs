using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;

namespace Gossip.SimulationBench;

/// <summary>Measures the figures under "Slow networks" in docs/measurements/reliability.md.</summary>
internal static class SlowNetworks
{
    private const int Hours = 3;

    public static void Print()
    {
        PrintDetection("a crash, LAN preset", GossipOptions.Lan(), nodes: 5, CrashKind.ProcessLost, seeds: 500);
        PrintDetection("a lost machine, WAN preset", GossipOptions.Wan(), nodes: 12, CrashKind.MachineLost, seeds: 20);
        PrintDetection("a lost machine, WAN preset", GossipOptions.Wan(), nodes: 100, CrashKind.MachineLost, seeds: 20);
        PrintSuspicions(GossipOptions.Lan(), roundTrip: 230);
        PrintSuspicions(GossipOptions.Lan(), roundTrip: 260);
        PrintSuspicions(GossipOptions.Lan(), roundTrip: 300);
        PrintSuspicions(GossipOptions.Lan() with { ProbeInterval = 2.Seconds() }, roundTrip: 300);
    }

    private static void PrintDetection(string fault, GossipOptions options, int nodes, CrashKind kind, int seeds)
    {
        double[] times = [.. Enumerable.Range(1, seeds).Select(SecondsUntilKnown).Order()];
        Console.WriteLine($"{fault}, {nodes} nodes, 100 ms: known after a median of {times[seeds / 2]:0.0} s, at most {times[^1]:0.0} s");

        double SecondsUntilKnown(int seed)
        {
            using VirtualCluster cluster = Start(options, nodes, seed, roundTrip: 100);
            cluster.Advance(30.Seconds());
            VirtualNode crashed = cluster.Nodes[seed % nodes];
            TimeSpan began = cluster.Elapsed;
            crashed.Crash(kind);
            return cluster.RunUntil(() => cluster.RunningNodes.All(node => !node.Sees(crashed)), 10.Minutes())
                ? (cluster.Elapsed - began).TotalSeconds
                : throw new TimeoutException($"The crash of {crashed.Name} is not known to all members after ten minutes.");
        }
    }

    // A node raises its incarnation once for each suspicion that it refutes.
    private static void PrintSuspicions(GossipOptions options, int roundTrip)
    {
        using VirtualCluster cluster = Start(options, nodes: 3, seed: 1, roundTrip);
        long before = Incarnations();
        cluster.Advance(TimeSpan.FromHours(Hours));
        double each = (Incarnations() - before) / (double)Hours;
        Console.WriteLine($"3 nodes, {roundTrip} ms, probes of {options.ProbeInterval.TotalSeconds} s: {each:0.#} suspicions an hour");

        long Incarnations() => cluster.Nodes.Sum(node => (long)node.Cluster.LocalMember.Incarnation);
    }

    private static VirtualCluster Start(GossipOptions options, int nodes, int seed, int roundTrip)
    {
        var cluster = new VirtualCluster(seed, options) { KeepsEvents = false };
        cluster.Network.Conditions = new LinkConditions
        {
            Latency = LatencyDistribution.Constant(TimeSpan.FromMilliseconds(roundTrip / 2.0)),
            PacketLoss = 0.01,
            StreamLoss = 0.01,
        };
        _ = cluster.AddAcquainted([.. Enumerable.Range(0, nodes).Select(i => $"node-{seed}-{i}")]).ToList();
        return cluster;
    }
}
