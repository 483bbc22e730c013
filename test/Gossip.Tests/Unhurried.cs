using Gossip.Transports.Tls;

namespace Gossip.Tests;

/// <summary>Options for tests in real time, with timeouts that only a hang reaches.</summary>
internal static class Unhurried
{
    /// <summary>The options of a node. A test that needs a timeout to pass shortens that one.</summary>
    public static GossipOptions Node() => GossipOptions.Local() with
    {
        StreamTimeout = Patience.Limit,
        ProbeTimeout = Patience.Limit,
        ProbeInterval = 2 * Patience.Limit,
        Limits = new() { LeaveTimeout = Patience.Limit },
    };

    /// <summary>The options of a node that probes often. It suspects a stalled member, but declares it failed only after 10 s.</summary>
    public static GossipOptions ProbingNode() => GossipOptions.Local() with
    {
        StreamTimeout = Patience.Limit,
        SuspicionMultiplier = 10,
        GossipToTheDeadTime = Patience.Limit,
        Limits = new() { LeaveTimeout = Patience.Limit },
    };

    /// <summary>The options of a TLS transport on the system's clock.</summary>
    public static TlsTransportOptions Tls(TlsTransportOptions options) => options with
    {
        HandshakeTimeout = Patience.Limit,
        LinkSilenceTimeout = Patience.Limit,
    };
}
