using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Chooses which entry a full map evicts next. An ordinary map evicts all entries without a sliding expiry before any with one. A cache
/// first evicts entries that were never read, but leaves them a share of the memory, in which new ones can wait for their first read
/// (S3-FIFO; Yang and others, 2023).
/// </summary>
internal sealed class EvictionOrder(MapState map, EntryKindTotals kinds)
{
    /// <summary>
    /// For how long after its write, in ticks, a large unread value may exceed the tenth of the memory that unread entries get. Otherwise
    /// it would be evicted before its first read.
    /// </summary>
    private const long TimeForLargeValue = 30 * TimeSpan.TicksPerSecond;

    private readonly EvictionQueue[] _queues =
    [
        .. from kind in Enum.GetValues<EntryKind>()
           where kind != EntryKind.Invalidation
           select new EvictionQueue(map.Contents.Shared, kinds, kind),
    ];

    private readonly InvalidationQueue _invalidations = map.Contents.Invalidations!;

    /// <summary>
    /// The bytes that a group of entries, such as the unread ones with a sliding expiry, may take before it is evicted first. It is a
    /// tenth of the memory in use, and that is about the map's limit whenever the map evicts.
    /// </summary>
    private long GroupBudget => map.Contents.Shared.Memory / 10;

    private long AllFixed => kinds[EntryKind.Fixed] + kinds[EntryKind.ReadFixed] + kinds[EntryKind.Invalidation];

    /// <summary>Returns the entry to evict next, without removing it.</summary>
    /// <returns><see langword="null"/> if there is no entry.</returns>
    public MapEntry? Next() => map.Options.IsCache ? NextOfCache() : Oldest(EntryKind.Fixed) ?? Oldest(EntryKind.Sliding);

    private MapEntry? NextOfCache()
    {
        // A copy that has fallen behind may have an invalidation, and still lack what that applies to on the other members.
        bool hasFallenBehind = map.HasServed && !map.IsCurrent;
        if (kinds[EntryKind.Invalidation] > GroupBudget / 2 && _invalidations.IsScoped && !hasFallenBehind)
        {
            return _invalidations.Peek();
        }

        if (kinds[EntryKind.Fixed] > GroupBudget)
        {
            return NextFixed();
        }

        if (kinds[EntryKind.Sliding] > GroupBudget && !MayExceedBudget(EntryKind.Sliding))
        {
            return Oldest(EntryKind.Sliding);
        }

        return AllFixed > GroupBudget ? NextFixed() : Oldest(EntryKind.ReadSliding) ?? Oldest(EntryKind.Sliding) ?? NextFixed();
    }

    /// <summary>
    /// Chooses the entry to evict among those without a sliding expiry: unread values, values that were read, and invalidation records.
    /// Beside sessions in use, these three kinds get only a tenth of the memory together, so the choice lets none of them starve the
    /// others.
    /// </summary>
    private MapEntry? NextFixed()
    {
        bool mayGrow = kinds[EntryKind.ReadFixed] > GroupBudget && MayExceedBudget(EntryKind.Fixed);
        if (kinds[EntryKind.Fixed] > GroupBudget / 2 && !mayGrow)
        {
            return Oldest(EntryKind.Fixed);
        }

        return kinds[EntryKind.Invalidation] > kinds[EntryKind.ReadFixed]
            ? _invalidations.Peek()
            : Oldest(EntryKind.ReadFixed) ?? Oldest(EntryKind.Fixed);
    }

    /// <summary>
    /// Returns whether the unread entries of a kind may exceed their tenth of the memory for now, because the oldest is a large, newly
    /// written value that would otherwise push itself out. A marked entry counts as large, because it belongs to a value that is stored
    /// in parts. The exception ends at three fifths of the memory.
    /// </summary>
    private bool MayExceedBudget(EntryKind kind) =>
        kinds[kind] < map.Contents.Shared.Memory * 3 / 5
        && Oldest(kind) is { } oldest
        && (oldest is ExpiringEntry { IsMarked: true } || oldest.Memory > GroupBudget / 2)
        && map.Now - oldest.Stamp.Time < TimeForLargeValue;

    private MapEntry? Oldest(EntryKind kind) => _queues[(int)kind].Peek();
}
