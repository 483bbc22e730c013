using System.Buffers.Binary;
using Gossip.Links;
using Gossip.Wire;

namespace Gossip.Transports.Tls;

/// <summary>Sends and receives packets over one <see cref="Link"/>. They wait here while the link is being opened.</summary>
internal sealed class PacketLane(TlsTransportOptions options, TlsMetrics metrics, TransportQueues received, NodeAddress peer, LaneOrigin origin)
    : ILinkProtocol
{
    /// <summary>In bytes. A little more than UDP over IPv4 carries.</summary>
    public const int LongestPacket = FrameStream.LongestPayload - sizeof(ushort);

    /// <summary>A link is busy if it sends this many bytes between two calls of <see cref="Tend"/>. They take 65 ms at 1 Mbit/s.</summary>
    private const int BusyBytes = 8 << 10;

    private const string Expired = "it has expired and will be replaced";

    /// <summary>The time in which a link that closes must send its waiting packets.</summary>
    private static readonly TimeSpan ClosingTime = TimeSpan.FromSeconds(1);

    private readonly PacketSendQueue _queue = new(options.SendQueueDepth, options.SendQueueBytes, metrics);
    private volatile Link? _link;
    private volatile bool _hasFailed;
    private volatile bool _isAccepted = origin != LaneOrigin.Shared;
    private TlsPeerConnection? _connection;
    private long _lastQueued = options.TimeProvider.GetTimestamp();
    private long _asked;
    private volatile uint _written;
    private volatile bool _isAvoided;
    private long? _lastHeldUp;
    private string? _endReason;

    /// <summary>The other side. Its name is verified once the lane is open.</summary>
    public NodeAddress Peer => _connection is null ? peer : peer with { Name = _connection.NodeName };

    public LaneOrigin Origin => origin;

    public LaneState State => _link switch
    {
        null => _hasFailed ? LaneState.Failed : LaneState.Opening,
        MemberLink { IsOfFormerRun: true } => LaneState.Ended,
        { IsOpen: true } => _isAccepted ? LaneState.Open : LaneState.Opening,
        _ => LaneState.Ended,
    };

    /// <summary>Whether this is the link of two members, and has lately been silent, or busy with data behind which a ping would wait.</summary>
    public bool IsAvoided => origin == LaneOrigin.Shared && (_isAvoided || _link!.Written - _written >= BusyBytes);

    /// <summary>Of several lanes with one peer, the highest rank is used. If both sides have dialled, they agree by their names.</summary>
    public int Rank => origin switch
    {
        LaneOrigin.Shared => IsAvoided ? 0 : 3,
        LaneOrigin.Dialled => string.CompareOrdinal(options.NodeName, Peer.Name) < 0 ? 2 : 1,
        _ => string.CompareOrdinal(Peer.Name, options.NodeName) < 0 ? 2 : 1,
    };

    public int QueuedCount => _queue.Count;

    /// <summary>When the lane was last used, or when it failed.</summary>
    public long LastUsed => Math.Max(Volatile.Read(ref _lastQueued), _link?.LastHeard ?? 0);

    public string EndReason => _endReason ?? "it was closed";

    private TimeProvider Time => options.TimeProvider;

    /// <returns>Whether the packet was queued.</returns>
    public bool TrySend(ReadOnlySpan<byte> packet)
    {
        if (!_queue.TryAdd(packet))
        {
            return false;
        }

        Volatile.Write(ref _lastQueued, Time.GetTimestamp());
        _link?.Wake();
        return true;
    }

    /// <summary>Attaches the lane to the link of two members, or to a new one that the caller must run.</summary>
    public Link Open(TlsPeerConnection connection, Link? shared = null)
    {
        Link link = shared ?? new Link(
            new FrameStream(connection.Stream, cipher: null), new LinkContext(Time, ClosingTime, ClosingTime, exception => Note(exception.Message)));
        link.Packets = this;
        link.Ended.Register(() => _queue.Discard("closed"));
        _connection = connection;
        _link = link;
        return link;
    }

    /// <summary>Reports that the link could not be opened.</summary>
    public void Fail()
    {
        Volatile.Write(ref _lastQueued, Time.GetTimestamp());
        _hasFailed = true;
        _queue.Discard("unreachable");
    }

    /// <summary>Ends the link after both sides have sent their waiting packets.</summary>
    public void Close(string reason)
    {
        Note(reason);
        _link?.Close(ClosingTime);
    }

    /// <summary>Ends the link immediately.</summary>
    public void Abort(string reason)
    {
        Note(reason);
        _link?.Abort();
        _connection?.Stream.Reset();
    }

    /// <summary>Ends the link if it is dead, old or idle. Must be called often, by one loop.</summary>
    public void Tend()
    {
        if (_link is not { IsOpen: true } link)
        {
            return;
        }

        bool isOwn = origin != LaneOrigin.Shared, isSilent = _isAccepted && IsSilent(link);
        uint written = link.Written;
        _lastHeldUp = isSilent || written - _written >= BusyBytes ? Time.GetTimestamp() : _lastHeldUp;
        _isAvoided = _lastHeldUp is { } heldUp && Time.GetElapsedTime(heldUp) < options.LinkIdleTimeout;
        _written = written;

        // The node has its own, longer timeouts for the link that it shares.
        if (isOwn && isSilent)
        {
            Abort("it no longer answers");
        }
        else if (Time.GetUtcNow() >= _connection!.Expires || (isOwn && Time.GetElapsedTime(link.Began) >= options.MaximumLinkAge))
        {
            Close(Expired);
        }
        else if (isOwn && Time.GetElapsedTime(LastUsed) > (origin == LaneOrigin.Dialled ? 1 : 2) * options.LinkIdleTimeout)
        {
            Close("it was idle");
        }
    }

    public Traffic FindReady() => _queue.IsEmpty ? Traffic.None : Traffic.Packets;

    public int Fill(Span<byte> buffer, Traffic stream) => _queue.Fill(buffer);

    public void Receive(ReadOnlySpan<byte> bytes, Traffic stream)
    {
        _isAccepted = true;
        while (!bytes.IsEmpty && _endReason != Expired)
        {
            if (!BinaryPrimitives.TryReadUInt16BigEndian(bytes, out ushort length) || sizeof(ushort) + length > bytes.Length)
            {
                throw new WireException($"A packet on a link is longer than the {bytes.Length} bytes that are left of its frame.");
            }

            received.TryAdd(Packet.Rent(bytes.Slice(sizeof(ushort), length), peer.EndPoint, Time.GetTimestamp()));
            bytes = bytes[(sizeof(ushort) + length)..];
        }
    }

    /// <summary>Returns whether the other side no longer answers. Asks it after a long silence.</summary>
    private bool IsSilent(Link link)
    {
        TimeSpan half = options.LinkSilenceTimeout / 2;
        if (_asked > link.LastHeard)
        {
            return Time.GetElapsedTime(_asked) > half;
        }

        if (Volatile.Read(ref _lastQueued) > link.LastHeard && Time.GetElapsedTime(link.LastHeard) > half)
        {
            _asked = Time.GetTimestamp();
            link.Send(new Frame(FrameKind.Question));
        }

        return false;
    }

    /// <summary>Keeps the first reason for the end.</summary>
    private void Note(string reason) => Interlocked.CompareExchange(ref _endReason, reason, null);
}

/// <summary>Where the link of a lane comes from.</summary>
internal enum LaneOrigin
{
    /// <summary>It is the link of two members, and belongs to the node.</summary>
    Shared,

    /// <summary>This transport has opened it, for packets alone.</summary>
    Dialled,

    /// <summary>The other transport has opened it, for packets alone.</summary>
    Accepted,
}

internal enum LaneState
{
    /// <summary>The link is being opened, or the other side has not yet said that it accepts packets there.</summary>
    Opening,
    Open,

    /// <summary>The link could not be opened, and is not tried again yet.</summary>
    Failed,

    /// <summary>The link sends its last frames, or has ended.</summary>
    Ended,
}
