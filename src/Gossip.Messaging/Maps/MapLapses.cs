using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Counts the entries that have expired or were evicted, and keeps their lapses: for as long as a member that was apart may have a version of the
/// key that still lives, and as far as there is room.
/// </summary>
internal sealed class MapLapses(SharedEntries entries, ReplicatedMapOptions options)
{
    /// <summary>In ticks. Every lapse stays this long, so that it is sent. An entry that ends less than this before its time counts as expired.</summary>
    public const long Shortest = TimeSpan.TicksPerSecond;

    private readonly PriorityQueue<ExpiringEntry, long> _kept = new();

    /// <summary>The most bytes that lapses take.</summary>
    public long Room { get; } = (options.MaximumMemory ?? 256 << 20) / 16;

    public long Memory { get; private set; }

    public int Count => _kept.Count;

    public long Evicted { get; private set; }

    public long Expired { get; private set; }

    public void Add(ExpiringEntry lapse, MapEntry? replaced, long now)
    {
        if (replaced is { IsRemoval: false } && !lapse.IsDiscard)
        {
            _ = lapse.Deadline - now > Shortest ? Evicted++ : Expired++;
        }

        _kept.Enqueue(lapse, now + Math.Clamp(lapse.Hides - now, Shortest, options.RemovalMemory.Ticks));
        Memory += lapse.Memory;
    }

    /// <summary>Forgets the lapses that are no longer needed, or too many.</summary>
    public void Forget(long now, MapLinks links)
    {
        while (_kept.TryPeek(out ExpiringEntry? lapse, out long until) && (until <= now || Memory > Room))
        {
            _kept.Dequeue();
            Memory -= lapse.Memory;
            if (entries.Has(lapse))
            {
                links.Forget(lapse);
            }

            if (_kept.Count == 0)
            {
                _kept.TrimExcess();
            }
        }
    }
}
