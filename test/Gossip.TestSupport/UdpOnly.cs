using Gossip.Members;

namespace Gossip.TestSupport;

/// <summary>A stand-in for a member of another implementation, for test projects that do not see the core's internals.</summary>
internal static class UdpOnly
{
    /// <summary>Returns the options of a node that, like a Serf agent, never carries its packets over TCP.</summary>
    public static GossipOptions WithoutPacketDetours(this GossipOptions options) =>
        options with { Rules = ProtocolRules.All with { DetourPackets = false } };
}
