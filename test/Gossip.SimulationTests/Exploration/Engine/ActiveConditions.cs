using Gossip.Simulation.Network;

namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>Combines the network faults that are active at the same time into the conditions of all links.</summary>
internal sealed class ActiveConditions(InMemoryNetwork network)
{
    /// <summary>The spread of the latency: one in a hundred is above 3.2 times the median.</summary>
    private const double LatencySigma = 0.5;

    private readonly List<Fault> _active = [];

    public void Begin(Fault fault)
    {
        _active.Add(fault);
        Apply();
    }

    public void End(Fault fault)
    {
        _active.Remove(fault);
        Apply();
    }

    private void Apply()
    {
        LinkConditions conditions = LinkConditions.Default with
        {
            LargestPacket = network.Conditions.LargestPacket,
            PacketLoss = Combined(FaultKind.Loss),
            StreamLoss = Combined(FaultKind.StreamLoss),
            Duplication = Combined(FaultKind.Duplicate),
            Reordering = Combined(FaultKind.Reorder),
            ReorderingDelay = TimeSpan.FromMilliseconds(50),
        };
        double latency = _active.Where(fault => fault.Kind == FaultKind.Latency).Select(fault => fault.Amount).DefaultIfEmpty().Max();
        network.Conditions = latency > 0
            ? conditions with { Latency = LatencyDistribution.LogNormal(TimeSpan.FromMilliseconds(latency), LatencySigma) }
            : conditions;
    }

    /// <summary>Combines independent probabilities.</summary>
    private double Combined(FaultKind kind) =>
        1 - _active.Where(fault => fault.Kind == kind).Aggregate(1.0, (passes, fault) => passes * (1 - fault.Amount));
}
