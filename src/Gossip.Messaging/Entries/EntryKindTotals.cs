namespace Gossip.Messaging.Entries;

/// <summary>
/// The groups into which a map sorts its entries to decide which are evicted first. Only a cache tracks reads and invalidations, so other
/// maps use only <see cref="Fixed"/> and <see cref="Sliding"/>.
/// </summary>
internal enum EntryKind
{
    /// <summary>An entry with an absolute expiry, or with none. In a cache, it also has not been read yet.</summary>
    Fixed,

    /// <summary>An entry with a sliding expiry, which each use extends. In a cache, it also has not been read yet.</summary>
    Sliding,

    /// <summary>A cache entry with an absolute expiry or none, which some member has read.</summary>
    ReadFixed,

    /// <summary>A cache entry with a sliding expiry, which some member has read, such as a session in use.</summary>
    ReadSliding,

    /// <summary>
    /// A cache entry that declares earlier entries without a sliding expiry out of date, such as the record that <c>HybridCache</c>
    /// writes when a tag is removed.
    /// </summary>
    Invalidation,
}

/// <summary>
/// Sorts the entries of a map with a memory limit into their eviction groups (<see cref="EntryKind"/>). For each group, it
/// tracks the memory used and the number of entries in each hash bucket.
/// </summary>
internal sealed class EntryKindTotals(ReplicatedMapOptions options)
{
    public const int Count = (int)EntryKind.Invalidation + 1;

    private readonly long[] _memory = new long[Count];
    private readonly int[] _inBuckets = new int[Count * SharedEntries.BucketCount];

    /// <summary>
    /// The bytes that each group of entries takes, for the map's statistics; <see langword="null"/> if the map is not a cache.
    /// </summary>
    public CacheUsage? Usage => !options.IsCache ? null : new()
    {
        ReadSliding = this[EntryKind.ReadSliding],
        UnreadSliding = this[EntryKind.Sliding],
        ReadFixed = this[EntryKind.ReadFixed],
        UnreadFixed = this[EntryKind.Fixed],
        RemovedTags = this[EntryKind.Invalidation],
    };

    /// <summary>
    /// The number of invalidation records (of removed tags) in the cache whose value has an unexpected format. While there is one, the
    /// cache cannot tell by their bytes which entries such records apply to.
    /// </summary>
    public int UnrecognizedInvalidations { get; private set; }

    /// <summary>The total memory, in bytes, that the map's entries of the given kind take.</summary>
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

    /// <summary>
    /// Adds an entry to the memory total and the counts of its kind if the sign is +1, or subtracts it if the sign is -1.
    /// </summary>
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
