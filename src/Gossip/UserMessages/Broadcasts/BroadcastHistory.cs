using System.Diagnostics;

namespace Gossip.UserMessages.Broadcasts;

/// <summary>Recent broadcasts in the order of their arrival. Each <see cref="Feed"/> reads them at its own pace.</summary>
/// <param name="retention">How long a broadcast is kept.</param>
internal sealed class BroadcastHistory(TimeSpan retention)
{
    /// <summary>The memory for broadcasts whose push has ended, in bytes. The depth of the queue limits the others.</summary>
    public const int MostBytes = 8 << 20;

    /// <summary>The same while a member lacks the oldest one. Its repair begins slowly, and new broadcasts go on meanwhile.</summary>
    public const int MostLackedBytes = 32 << 20;

    /// <summary>The number of broadcasts whose ids outlast their bytes, so that a member that is behind can count its losses.</summary>
    private const int MostGone = 16_384;

    /// <summary>How long <see cref="LastRemoved"/> is remembered.</summary>
    private static readonly TimeSpan s_memoryOfRemoved = TimeSpan.FromMinutes(10);

    private KeptBroadcast?[] _ring = [];
    private long _bytes;
    private long _nextOffset;

    /// <summary>The broadcasts before this position have lost their bytes.</summary>
    private long _released;

    public TimeSpan Retention => retention;

    /// <summary>The position of the oldest broadcast.</summary>
    public long Start { get; private set; }

    /// <summary>The position of the next broadcast.</summary>
    public long End { get; private set; }

    /// <summary>The first position that a member is still working on. From there on, only memory limits what is kept.</summary>
    public long Needed { get; set; } = long.MaxValue;

    /// <summary>The first position that a member has not confirmed, whether that member answers or not.</summary>
    public long Lacked { get; set; } = long.MaxValue;

    /// <summary>The memory that is taken beyond <see cref="MostBytes"/>, because a member is behind.</summary>
    public long ExtraBytes => Math.Max(0, _bytes - MostBytes);

    /// <summary>No gossip before this position waits to be ended.</summary>
    public long GossipStart { get; set; }

    /// <summary>The newest broadcast that is no longer kept. A member that lacks it knows that it has missed some.</summary>
    public KeptBroadcast? LastRemoved { get; private set; }

    /// <summary>The broadcasts that wait for confirmations, oldest first.</summary>
    public LinkedList<KeptBroadcast> Pushing { get; } = [];

    public bool IsEmpty => Start == End && LastRemoved is null;

    private int MemoryLimit => _released < Lacked ? MostBytes : MostLackedBytes;

    public KeptBroadcast this[long position]
    {
        get
        {
            Debug.Assert(position >= Start && position < End, "The broadcast is kept.");
            return _ring[position % _ring.Length]!;
        }
    }

    public void Add(KeptBroadcast broadcast)
    {
        if (End - Start == _ring.Length)
        {
            var larger = new KeptBroadcast?[Math.Max(16, 2 * _ring.Length)];
            for (long position = Start; position < End; position++)
            {
                larger[position % larger.Length] = this[position];
            }

            _ring = larger;
        }

        broadcast.Position = End++;
        broadcast.Offset = _nextOffset;
        _nextOffset += broadcast.Size;
        broadcast.Pushing = Pushing.AddLast(broadcast);
        _ring[broadcast.Position % _ring.Length] = broadcast;
    }

    /// <summary>Returns the offset of the first broadcast from a position on that is still kept.</summary>
    public long OffsetFrom(long position)
    {
        long kept = Math.Max(position, _released);
        return kept < End ? this[kept].Offset : _nextOffset;
    }

    /// <summary>From now on, keeps a broadcast only for repair.</summary>
    public void EndPush(KeptBroadcast broadcast, TimeSpan now)
    {
        if (broadcast.Pushing is { } place)
        {
            Pushing.Remove(place);
            broadcast.Pushing = null;
            broadcast.KeptSince = now;
            _bytes += broadcast.Size;
        }
    }

    /// <summary>Gives up the broadcasts that have waited for confirmations for too long, and that no member is working on.</summary>
    /// <param name="now">The time.</param>
    /// <param name="release">Called for each. Must end its push.</param>
    public void Expire(TimeSpan now, Action<KeptBroadcast> release)
    {
        while (Pushing.First?.Value is { } oldest && oldest.Position < Needed && now - oldest.Added > retention)
        {
            release(oldest);
            oldest.KeptSince = oldest.Added;
        }
    }

    /// <summary>Removes the broadcasts that are beyond the limits of time and memory.</summary>
    /// <param name="now">The time.</param>
    /// <param name="release">Called before each is removed. Must end its push.</param>
    /// <param name="queuedBytes">The size of the broadcasts whose push has ended, but which the depth of the queue still limits.</param>
    public void Trim(TimeSpan now, Action<KeptBroadcast> release, long queuedBytes = 0)
    {
        while (_released < End && (_bytes - queuedBytes > MemoryLimit || IsOverdue(this[_released], now)))
        {
            KeptBroadcast oldest = this[_released++];
            release(oldest);
            Debug.Assert(oldest.Pushing is null, "No caller waits for a removed broadcast.");
            _bytes -= oldest.Size;
        }

        while (Start < _released && (Start < Needed || _released - Start > MostGone))
        {
            KeptBroadcast oldest = this[Start];
            _ring[Start++ % _ring.Length] = null;
            if (!oldest.IsWithdrawn)
            {
                LastRemoved = oldest;
            }
        }

        if (Start == End)
        {
            Debug.Assert(_bytes == 0, "An empty history takes no memory.");
            _ring = [];
        }

        if (now - LastRemoved?.KeptSince > s_memoryOfRemoved)
        {
            LastRemoved = null;
        }
    }

    private bool IsOverdue(KeptBroadcast broadcast, TimeSpan now) => broadcast.Position < Needed && now - broadcast.KeptSince > retention;
}
