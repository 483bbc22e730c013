namespace Gossip.Messaging.Entries;

/// <summary>
/// Orders the invalidations of a cache for eviction, the oldest first. Before each come its targets: all earlier entries that it may
/// apply to. A target that outlived it would be valid again. Guarded by <see cref="Maps.MapReplica"/>.
/// </summary>
internal sealed class InvalidationQueue(SharedEntries entries, EntryKinds kinds, IInvalidationScope? scope)
{
    /// <summary>The oldest eighth of at least this many entries is chosen.</summary>
    private const int SampleLength = 4096;

    /// <summary>About this many entries are chosen at most, because the map is locked meanwhile.</summary>
    private const int MostChosen = 8192;

    /// <summary>In ticks. A value can be written a moment after the record that invalidates it.</summary>
    private const long LateWrite = TimeSpan.TicksPerSecond;

    /// <summary>In ticks. Longer than a lapse travels, and shorter than <see cref="MapClock.MaximumLead"/>.</summary>
    private const long LapseLead = TimeSpan.TicksPerMinute;

    /// <summary>The keys of all invalidations and targets up to <see cref="_chosenUpTo"/>.</summary>
    private readonly PriorityQueue<string, (long Rank, long Change)> _chosen = new();

    /// <summary>The scope with which they were chosen; <see langword="null"/> if no entry was exempt.</summary>
    private IInvalidationScope? _chosenScope;
    private long _chosenUpTo = long.MinValue;

    /// <summary>The rank of the latest invalidation that this copy has evicted.</summary>
    private long _evictedUpTo = long.MinValue;
    private int _nextBucket;

    /// <summary>Whether the entries outside the scope are exempt.</summary>
    public bool IsScoped => scope is { IsKnown: true } && kinds.UnrecognizedInvalidations == 0;

    /// <summary>Returns the entry that goes next; <see langword="null"/> if there is no invalidation.</summary>
    public MapEntry? Peek()
    {
        IInvalidationScope? current = IsScoped ? scope : null;
        if (current != _chosenScope)
        {
            _chosenScope = current;
            _chosenUpTo = long.MinValue;
            _chosen.Clear();
        }

        while (kinds[EntryKind.Invalidation] > 0)
        {
            if (!_chosen.TryPeek(out string? key, out (long Rank, long Change) place))
            {
                Choose();
            }
            else if (entries.Find(key, MapEntry.HashKey(key)) is { } entry && Includes(entry) && RankOf(entry) == place.Rank)
            {
                return entry;
            }
            else
            {
                _chosen.Dequeue();
            }
        }

        return null;
    }

    /// <summary>Notes a version that is about to be stored. Those of a snapshot or a comparison arrive in any order.</summary>
    /// <returns><see langword="false"/> if it is a target of an invalidation that is already evicted.</returns>
    public bool TryAdmit(MapEntry entry)
    {
        if (entry.Stamp.Time <= _evictedUpTo && IsTarget(entry))
        {
            return false;
        }

        if (IsChosen(entry))
        {
            _chosen.Enqueue(entry.Key, (RankOf(entry), entries.LastChange));
        }

        return true;
    }

    /// <summary>Notes the eviction of any entry, and returns its lapse. A concurrent read elsewhere must not save a target.</summary>
    /// <param name="entry">The entry.</param>
    /// <param name="now">The time for stamps.</param>
    public ExpiringEntry Evict(MapEntry entry, long now)
    {
        ExpiringEntry lapse = entry.ToLapse();
        if (IsInvalidation(entry))
        {
            _evictedUpTo = Math.Max(_evictedUpTo, RankOf(entry));
        }
        else if (entry.Stamp.Time <= Math.Max(_chosenUpTo, _evictedUpTo) && IsTarget(entry))
        {
            Lifetime life = lapse.Life with { Renewed = Renewal.Max(entry.Renewed, Renewal.At(now + LapseLead)) };
            lapse = new ExpiringEntry(entry.Key, entry.Stamp, value: null, life) { Hides = entry.Deadline };
        }

        return lapse;
    }

    private bool IsInvalidation(MapEntry entry) => !entry.IsRemoval && kinds.Of(entry) == EntryKind.Invalidation;

    private bool IsTarget(MapEntry entry) =>
        entry is { Value: { } value, IsSliding: false } && _chosenScope?.Includes(entry.Key, value) != false && !IsInvalidation(entry);

    private bool Includes(MapEntry entry) => IsTarget(entry) || IsInvalidation(entry);

    private long RankOf(MapEntry entry) => entry.Stamp.Time + (IsInvalidation(entry) ? LateWrite : 0);

    /// <summary>The stamp is cheap to look at, unlike the kind. No rank is earlier.</summary>
    private bool IsChosen(MapEntry entry) => entry.Stamp.Time <= _chosenUpTo && Includes(entry) && RankOf(entry) <= _chosenUpTo;

    /// <summary>No older entry may be overlooked, so a sample only says how far to go.</summary>
    private void Choose()
    {
        _chosenUpTo = SampleRank();
        List<MapEntry> found = [];
        for (int bucket = 0; bucket < SharedEntries.BucketCount; bucket++)
        {
            bool hasValues = kinds.IsInBucket(EntryKind.Fixed, bucket) || kinds.IsInBucket(EntryKind.ReadFixed, bucket);
            if (hasValues || kinds.IsInBucket(EntryKind.Invalidation, bucket))
            {
                found.Clear();
                entries.CollectUpTo(bucket, hasValues ? _chosenUpTo : _chosenUpTo - LateWrite, found);
                _chosen.EnqueueRange(found.Where(IsChosen).Select(entry => (entry.Key, (RankOf(entry), entry.Change))));
            }
        }
    }

    private long SampleRank()
    {
        List<long> ranks = [];
        int sampled = 0;
        for (int buckets = 0; buckets < SharedEntries.BucketCount && ranks.Count < SampleLength; buckets++)
        {
            _nextBucket = (_nextBucket + 1) % SharedEntries.BucketCount;
            if (kinds.IsInBucket(EntryKind.Invalidation, _nextBucket))
            {
                ranks.AddRange(entries.Bucket(_nextBucket).Where(Includes).Select(RankOf));
                sampled++;
            }
        }

        ranks.Sort();
        return ranks[Math.Min((ranks.Count - 1) / 8, sampled * MostChosen / SharedEntries.BucketCount)];
    }
}
