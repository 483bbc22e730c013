namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>Extension methods for <see cref="FaultKind"/>.</summary>
internal static class FaultKinds
{
    /// <summary>Whether the fault has a duration.</summary>
    public static bool Lasts(this FaultKind kind) => kind is FaultKind.Stall or FaultKind.Pause or FaultKind.Partition or FaultKind.Mute or FaultKind.Bandwidth
        or FaultKind.Jobs or FaultKind.Outage || kind.IsOfTheNetwork();

    /// <summary>Whether the fault affects the whole network, not single nodes.</summary>
    public static bool IsOfTheNetwork(this FaultKind kind) =>
        kind is FaultKind.Loss or FaultKind.StreamLoss or FaultKind.Latency or FaultKind.Duplicate or FaultKind.Reorder;

    /// <summary>Whether the fault affects certain nodes.</summary>
    public static bool HasNodes(this FaultKind kind) => kind != FaultKind.Jobs && !kind.IsOfTheNetwork();

    /// <summary>Whether the fault has an amount.</summary>
    public static bool HasAmount(this FaultKind kind) =>
        kind is FaultKind.Metadata or FaultKind.Bandwidth or FaultKind.Jump or FaultKind.Jobs || kind.IsOfTheNetwork();
}
