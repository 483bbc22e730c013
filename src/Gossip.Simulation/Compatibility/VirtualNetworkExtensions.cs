using System.ComponentModel;

namespace Gossip.Simulation.Network;

/// <summary>Lets a network under either name take sequences of transports under the other. A conversion does not apply to sequences.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class VirtualNetworkExtensions
{
    /// <summary>Cuts some nodes off from all others, in both directions.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Partition Divide(this InMemoryNetwork network, IEnumerable<VirtualTransport> side) => network.Divide(Unwrap(side));

    /// <summary>Cuts some nodes off from all others, in both directions.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Partition Divide(this VirtualNetwork network, IEnumerable<InMemoryTransport> side) => network.Inner.Divide(side);

    /// <summary>Blocks all traffic from some nodes to others, but not in the other direction.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Partition Mute(this InMemoryNetwork network, IEnumerable<VirtualTransport> from, IEnumerable<VirtualTransport> to) =>
        network.Mute(Unwrap(from), Unwrap(to));

    /// <summary>Blocks all traffic from some nodes to others, but not in the other direction.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public static Partition Mute(this VirtualNetwork network, IEnumerable<InMemoryTransport> from, IEnumerable<InMemoryTransport> to) =>
        network.Inner.Mute(from, to);

    private static IEnumerable<InMemoryTransport> Unwrap(IEnumerable<VirtualTransport> transports) => transports.Select(transport => transport.Inner);
}
