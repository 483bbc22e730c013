using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Decides how long a map keeps its lapses, which are the tombstones of expired or evicted entries. Each stays for as long as a
/// disconnected member may have an unexpired version of its key, unless lapses take too much memory. It also counts expiries and
/// evictions for the statistics.
/// </summary>
internal sealed class LapseRetention(SharedEntries entries, ReplicatedMapOptions options)
{
    /// <summary>
    /// The shortest time, in ticks, for which the tombstone of an expired or evicted entry is kept, so that it can be sent to the peers.
    /// Only a lack of memory drops one sooner. It is also a tolerance: an entry that ends at most this long before its deadline counts as
    /// expired, and not as evicted.
    /// </summary>
    public const long MinimumRetention = TimeSpan.TicksPerSecond;

    private readonly PriorityQueue<ExpiringEntry, long> _kept = new();

    /// <summary>
    /// The memory budget, in bytes, for the tombstones of expired and evicted entries: a sixteenth of the map's limit, or 16 MiB without
    /// one.
    /// </summary>
    public long MemoryBudget { get; } = (options.MaximumMemory ?? 256 << 20) / 16;

    public long Memory { get; private set; }

    public int Count => _kept.Count;

    public long Evicted { get; private set; }

    public long Expired { get; private set; }

    public void Add(ExpiringEntry lapse, MapEntry? replaced, long now)
    {
        if (replaced is { IsRemoval: false } && !lapse.IsDiscard)
        {
            _ = lapse.Deadline - now > MinimumRetention ? Evicted++ : Expired++;
        }

        _kept.Enqueue(lapse, now + Math.Clamp(lapse.ReplacedDeadline - now, MinimumRetention, options.RemovalMemory.Ticks));
        Memory += lapse.Memory;
    }

    /// <summary>
    /// Drops the tombstones of expired or evicted entries whose retention time is over. While the rest exceed their memory budget, it
    /// also drops those that are due next.
    /// </summary>
    public void Forget(long now, MapLinks links)
    {
        while (_kept.TryPeek(out ExpiringEntry? lapse, out long until) && (until <= now || Memory > MemoryBudget))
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
