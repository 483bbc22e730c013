using System.ComponentModel;
using System.Net;
using Gossip.Joining;

namespace Gossip;

// The options of commit 1f37465 that have moved or gone since: docs/operations/upgrading.md.
// A setter replaces Limits instead of changing it, because a copy made with "with" shares that object with the original.
public sealed partial record GossipOptions
{
    /// <summary>A host name in <see cref="AdvertiseEndPoint"/>, as <c>host</c> or <c>host:port</c>.</summary>
    /// <exception cref="ArgumentException">The value is empty.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public string? AdvertiseHost
    {
        get => AdvertiseEndPoint switch
        {
            DnsEndPoint { Port: 0 } host => host.Host,
            DnsEndPoint host => host.Host.Contains(':', StringComparison.Ordinal) ? $"[{host.Host}]:{host.Port}" : $"{host.Host}:{host.Port}",
            _ => null,
        };
        set => AdvertiseEndPoint = value switch
        {
            null => AdvertiseEndPoint as IPEndPoint,
            "" => throw new ArgumentException($"{nameof(AdvertiseHost)} is empty, allowed is host, host:port or null", nameof(value)),
            _ when SeedAddress.TryParse(value, defaultPort: 0, out SeedAddress? host) && host.NodeName == "" => new DnsEndPoint(host.Host, host.Port),
            _ => new DnsEndPoint(value, 0), // the validation reports it
        };
    }

    /// <summary>Whether any member is pinged over a stream. On. If it is off, <see cref="AllowStreamPing"/> is not asked.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public bool EnableStreamPings { get; set; } = true;

    /// <summary>The longest first wait between two attempts to join in the background. 1 s. More than zero.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan JoinRetryDelay { get; set; } = TimeSpan.FromSeconds(1);

    /// <summary>The shortest time between two saves to <see cref="PeerStore"/>. 10 s. More than zero.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan PeerSaveInterval { get; set; } = PeerRecorder.SaveInterval;

    /// <summary>Forwards to <see cref="GossipLimits.MaximumMembers"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int MaximumMembers
    {
        get => Limits.MaximumMembers;
        set => Limits = Limits with { MaximumMembers = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.HandoffQueueDepth"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int HandoffQueueDepth
    {
        get => Limits.HandoffQueueDepth;
        set => Limits = Limits with { HandoffQueueDepth = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.InboxDepth"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int InboxDepth
    {
        get => Limits.InboxDepth;
        set => Limits = Limits with { InboxDepth = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.MaximumInboxBytes"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public long MaximumInboxBytes
    {
        get => Limits.MaximumInboxBytes;
        set => Limits = Limits with { MaximumInboxBytes = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.BroadcastQueueDepth"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int BroadcastQueueDepth
    {
        get => Limits.BroadcastQueueDepth;
        set => Limits = Limits with { BroadcastQueueDepth = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.PacketBufferSize"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int PacketBufferSize
    {
        get => Limits.PacketBufferSize;
        set => Limits = Limits with { PacketBufferSize = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.MaximumStreams"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int MaximumStreams
    {
        get => Limits.MaximumStreams;
        set => Limits = Limits with { MaximumStreams = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.MaximumStreamsOfOneSource"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int MaximumStreamsOfOneSource
    {
        get => Limits.MaximumStreamsOfOneSource;
        set => Limits = Limits with { MaximumStreamsOfOneSource = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.MaximumStreamMemory"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public long MaximumStreamMemory
    {
        get => Limits.MaximumStreamMemory;
        set => Limits = Limits with { MaximumStreamMemory = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.MaximumPushPulls"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int MaximumPushPulls
    {
        get => Limits.MaximumPushPulls;
        set => Limits = Limits with { MaximumPushPulls = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.JoinParallelism"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int JoinParallelism
    {
        get => Limits.JoinParallelism;
        set => Limits = Limits with { JoinParallelism = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.JoinRetryMaximumDelay"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan JoinRetryMaximumDelay
    {
        get => Limits.JoinRetryMaximumDelay;
        set => Limits = Limits with { JoinRetryMaximumDelay = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.RememberLostMembers"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan RememberLostMembers
    {
        get => Limits.RememberLostMembers;
        set => Limits = Limits with { RememberLostMembers = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.SuspicionMaximumTimeoutMultiplier"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int SuspicionMaximumTimeoutMultiplier
    {
        get => Limits.SuspicionMaximumTimeoutMultiplier;
        set => Limits = Limits with { SuspicionMaximumTimeoutMultiplier = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.AwarenessMaximumMultiplier"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public int AwarenessMaximumMultiplier
    {
        get => Limits.AwarenessMaximumMultiplier;
        set => Limits = Limits with { AwarenessMaximumMultiplier = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.LeaveTimeout"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan LeaveTimeout
    {
        get => Limits.LeaveTimeout;
        set => Limits = Limits with { LeaveTimeout = value };
    }

    /// <summary>Forwards to <see cref="GossipLimits.LogInterval"/>.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public TimeSpan LogInterval
    {
        get => Limits.LogInterval;
        set => Limits = Limits with { LogInterval = value };
    }
}
