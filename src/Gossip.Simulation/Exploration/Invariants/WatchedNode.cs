using System.Net;
using Gossip.Members;
using Gossip.Simulation.Network;

namespace Gossip.Simulation.Exploration.Invariants;

/// <summary>One life of a node, from its start to its end, as the invariants see it. A restarted node is another instance.</summary>
internal sealed class WatchedNode : IMembershipObserver
{
    private readonly InvariantMonitor _monitor;
    private readonly IMembershipObserver? _next;

    public WatchedNode(InvariantMonitor monitor, GossipOptions options, InMemoryTransport transport, int life)
    {
        _monitor = monitor;
        _next = options.MembershipObserver;
        Options = options;
        Transport = transport;
        Number = life;
        Life = new NodeLife(this);
    }

    public GossipOptions Options { get; }

    /// <summary>Reads the node's packets with its key, if it has one.</summary>
    public SentPacket? EncryptedPacket =>
        Options.Keyring is { } keyring ? field ??= new(new Wire.LayerSettings { Keyring = keyring }) : null;

    public InMemoryTransport Transport { get; }

    /// <summary>The number of this life of the name, from 1.</summary>
    public int Number { get; }

    /// <summary>The facts that are kept after the end of the node.</summary>
    public NodeLife Life { get; }

    public string Name => Options.NodeName;

    public IPEndPoint EndPoint => Transport.EndPoint;

    /// <summary>The node itself, or null until it has started.</summary>
    public Cluster? Cluster { get; set; }

    /// <summary>The last snapshot that was checked.</summary>
    public MemberSnapshot? LastSnapshot { get; set; }

    /// <summary>The number of members that the node lists as live, including itself.</summary>
    public int LiveCount { get; private set; }

    /// <summary>The largest number of members that the node ever listed as live.</summary>
    public int LargestLiveCount { get; private set; }

    /// <summary>Whether the node was ever stalled during a change. Packets sent during a stall are seen later.</summary>
    public bool HasStalled { get; private set; }

    /// <inheritdoc />
    public void Changed(string localName, Member? before, Member? after)
    {
        HasStalled |= Transport.IsStalled;
        LiveCount += (after is { IsLive: true } ? 1 : 0) - (before is { IsLive: true } ? 1 : 0);
        LargestLiveCount = Math.Max(LargestLiveCount, LiveCount);
        if (string.Equals(after?.Name, Name, StringComparison.Ordinal))
        {
            Life.OwnRecordChanged(before, after!);
        }

        _monitor.OnMemberChanged(this, before, after);
        _next?.Changed(localName, before, after);
    }

    /// <inheritdoc />
    public override string ToString() => Number == 1 ? $"{Name} ({EndPoint})" : $"{Name} ({EndPoint}, life {Number})";
}
