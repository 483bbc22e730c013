namespace Gossip;

/// <summary>
/// Whether this node's packets reach the other members and the answers come back, judged by its latest probes: as many as there are other
/// members, at least 4 and at most 32. Where UDP is blocked, nodes of this library send their packets over TCP after a few seconds, and
/// are reachable again. Other members then answer only over streams, and stay alive.
/// </summary>
public enum PacketReachability
{
    /// <summary>There is no other member, or none has been probed yet.</summary>
    Unknown = 0,

    /// <summary>Packets were answered, and no member answered only over a stream.</summary>
    Reachable = 1,

    /// <summary>Some members answered packets, and some only a stream.</summary>
    PartlyBlocked = 2,

    /// <summary>Members answered over streams, but none answered a packet: packets are blocked.</summary>
    Blocked = 3,

    /// <summary>No member answered in any way.</summary>
    Unreachable = 4,
}
