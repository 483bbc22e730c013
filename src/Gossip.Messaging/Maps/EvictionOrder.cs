using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Chooses the entries to evict. An ordinary map evicts all without a sliding expiry before any with one. A cache first evicts what was
/// never read, but leaves new entries a share of the memory in which to wait for their first read (S3-FIFO; Yang and others, 2023).
/// </summary>
internal sealed class EvictionOrder(MapState map, EntryKinds kinds)
{
    /// <summary>In ticks. For this long, a new value that is too large for its share may take more.</summary>
    private const long TimeForLargeValue = 30 * TimeSpan.TicksPerSecond;

    private readonly EvictionQueue[] _queues =
    [
        .. from kind in Enum.GetValues<EntryKind>()
           where kind != EntryKind.Invalidation
           select new EvictionQueue(map.Contents.Shared, kinds, kind),
    ];

    private readonly InvalidationQueue _invalidations = map.Contents.Invalidations!;

    /// <summary>A tenth of what the map holds, which is its limit whenever it evicts.</summary>
    private long Share => map.Contents.Shared.Memory / 10;

    private long AllFixed => kinds[EntryKind.Fixed] + kinds[EntryKind.ReadFixed] + kinds[EntryKind.Invalidation];

    /// <returns><see langword="null"/> if there is no entry.</returns>
    public MapEntry? Next() => map.Options.IsCache ? NextOfCache() : Oldest(EntryKind.Fixed) ?? Oldest(EntryKind.Sliding);

    private MapEntry? NextOfCache()
    {
        // A copy that has fallen behind may have an invalidation, and still lack what that applies to on the other members.
        bool hasFallenBehind = map.HasServed && !map.IsCurrent;
        if (kinds[EntryKind.Invalidation] > Share / 2 && _invalidations.IsScoped && !hasFallenBehind)
        {
            return _invalidations.Peek();
        }

        if (kinds[EntryKind.Fixed] > Share)
        {
            return NextFixed();
        }

        if (kinds[EntryKind.Sliding] > Share && !NeedsMoreThanShare(EntryKind.Sliding))
        {
            return Oldest(EntryKind.Sliding);
        }

        return AllFixed > Share ? NextFixed() : Oldest(EntryKind.ReadSliding) ?? Oldest(EntryKind.Sliding) ?? NextFixed();
    }

    /// <summary>Beside sessions in use, these three kinds have only one share together. None may starve the others.</summary>
    private MapEntry? NextFixed()
    {
        bool mayGrow = kinds[EntryKind.ReadFixed] > Share && NeedsMoreThanShare(EntryKind.Fixed);
        if (kinds[EntryKind.Fixed] > Share / 2 && !mayGrow)
        {
            return Oldest(EntryKind.Fixed);
        }

        return kinds[EntryKind.Invalidation] > kinds[EntryKind.ReadFixed]
            ? _invalidations.Peek()
            : Oldest(EntryKind.ReadFixed) ?? Oldest(EntryKind.Fixed);
    }

    /// <summary>Whether a new value would push itself out of its share. A marked entry is a part of a large value.</summary>
    private bool NeedsMoreThanShare(EntryKind kind) =>
        kinds[kind] < map.Contents.Shared.Memory * 3 / 5
        && Oldest(kind) is { } oldest
        && (oldest is ExpiringEntry { IsMarked: true } || oldest.Memory > Share / 2)
        && map.Now - oldest.Stamp.Time < TimeForLargeValue;

    private MapEntry? Oldest(EntryKind kind) => _queues[(int)kind].Peek();
}
