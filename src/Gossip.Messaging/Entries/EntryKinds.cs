namespace Gossip.Messaging.Entries;

/// <summary>What decides an entry's place in the order of eviction. Only a cache has more than the first two kinds.</summary>
internal enum EntryKind
{
    /// <summary>It has a fixed expiry, or none.</summary>
    Fixed,

    /// <summary>It has a sliding expiry.</summary>
    Sliding,

    /// <summary>It has a fixed expiry or none, and was read.</summary>
    ReadFixed,

    /// <summary>It has a sliding expiry, and was read.</summary>
    ReadSliding,

    /// <summary>It says that earlier entries with a fixed expiry are out of date.</summary>
    Invalidation,
}

/// <summary>Counts the entries of each <see cref="EntryKind"/> in a map that evicts.</summary>
internal sealed class EntryKinds(ReplicatedMapOptions options)
{
    public const int Count = (int)EntryKind.Invalidation + 1;

    private readonly long[] _memory = new long[Count];
    private readonly int[] _inBuckets = new int[Count * SharedEntries.BucketCount];

    /// <inheritdoc cref="MapStatistics.Usage"/>
    public CacheUsage? Usage => !options.IsCache ? null : new()
    {
        ReadSliding = this[EntryKind.ReadSliding],
        UnreadSliding = this[EntryKind.Sliding],
        ReadFixed = this[EntryKind.ReadFixed],
        UnreadFixed = this[EntryKind.Fixed],
        RemovedTags = this[EntryKind.Invalidation],
    };

    /// <summary>The number of invalidations that the <see cref="IInvalidationScope"/> does not recognize.</summary>
    public int UnrecognizedInvalidations { get; private set; }

    /// <summary>The bytes that the entries of a kind take.</summary>
    public long this[EntryKind kind] => _memory[(int)kind];

    public bool IsInBucket(EntryKind kind, int bucket) => _inBuckets[(bucket * Count) + (int)kind] > 0;

    public EntryKind Of(MapEntry entry)
    {
        bool wasRead = options.IsCache && entry.WasRead;
        if (entry.IsSliding)
        {
            return wasRead ? EntryKind.ReadSliding : EntryKind.Sliding;
        }

        if (options.IsInvalidation?.Invoke(entry.Key, entry.Value!.Length) == true)
        {
            return EntryKind.Invalidation;
        }

        return wasRead ? EntryKind.ReadFixed : EntryKind.Fixed;
    }

    /// <summary>Counts an entry in with +1, or out with -1.</summary>
    public void Account(MapEntry entry, int sign)
    {
        int kind = (int)Of(entry);
        _memory[kind] += sign * entry.Memory;
        _inBuckets[(SharedEntries.BucketOf(entry.KeyHash) * Count) + kind] += sign;
        if (kind == (int)EntryKind.Invalidation && options.InvalidationScope?.Recognizes(entry.Value!) == false)
        {
            UnrecognizedInvalidations += sign;
        }
    }
}
