namespace Gossip.Messaging.Entries;

/// <summary>
/// Orders a cache's invalidation records (of removed tags) for eviction, the oldest first. Before each record come its targets: all
/// earlier entries that it may apply to. A target that outlived its record would count as valid again. Guarded by
/// <see cref="Maps.MapReplica"/>.
/// </summary>
internal sealed class InvalidationQueue(SharedEntries entries, EntryKindTotals kinds, IInvalidationScope? scope)
{
    /// <summary>
    /// How many entries are sampled at least, if there are that many, to choose a cutoff time for eviction. At most the oldest eighth of
    /// the sample lies before the cutoff.
    /// </summary>
    private const int SampleLength = 4096;

    /// <summary>
    /// About this many entries at most are queued for eviction in one scan of the map, because the map is locked during the scan.
    /// </summary>
    private const int MaximumQueuedPerScan = 8192;

    /// <summary>
    /// How long after an invalidation record, in ticks, a value can be written and still be invalidated by it. A record is sorted as if
    /// it were this much younger, so that such values are evicted before it.
    /// </summary>
    private const long LateWriteMargin = TimeSpan.TicksPerSecond;

    /// <summary>
    /// How far into the future, in ticks, the renewal time on the tombstone of an evicted, possibly invalidated entry is set, so that the
    /// eviction wins against a concurrent read on another member. It is longer than a tombstone takes to arrive, and shorter than
    /// <see cref="MapClock.MaximumLead"/>.
    /// </summary>
    private const long LapseLead = TimeSpan.TicksPerMinute;

    /// <summary>
    /// The keys that are queued for eviction, the oldest first: all invalidation records up to the cutoff time
    /// <see cref="_cutoff"/>, and the entries up to then that a record may apply to.
    /// </summary>
    private readonly PriorityQueue<string, (long Rank, long Change)> _chosen = new();

    /// <summary>
    /// The filter that decided which entries an invalidation record may apply to, when the queue was filled; <see langword="null"/> if
    /// all entries without a sliding expiry counted. If the filter changes, the queue is filled again.
    /// </summary>
    private IInvalidationScope? _chosenScope;
    private long _cutoff = long.MinValue;

    /// <summary>
    /// The timestamp, plus <see cref="LateWriteMargin"/>, of the newest invalidation record that this copy has evicted. An entry up
    /// to that time is no longer admitted if the record may have applied to it.
    /// </summary>
    private long _evictedUpTo = long.MinValue;
    private int _nextBucket;

    /// <summary>
    /// Whether the cache can tell by their bytes which entries an invalidation record may apply to. If so, other entries need not be
    /// evicted before a record.
    /// </summary>
    public bool IsScoped => scope is { IsKnown: true } && kinds.UnrecognizedInvalidations == 0;

    /// <summary>
    /// Returns the next entry to evict on the way to the oldest invalidation record: an earlier entry that the record may apply to, or
    /// else the record itself. Returns <see langword="null"/> if the cache has no such record.
    /// </summary>
    public MapEntry? Peek()
    {
        IInvalidationScope? current = IsScoped ? scope : null;
        if (current != _chosenScope)
        {
            _chosenScope = current;
            _cutoff = long.MinValue;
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

    /// <summary>
    /// Checks whether an entry may be stored, and queues it for eviction if it is older than the present cutoff. This is needed because
    /// the entries of a snapshot or of a comparison with a peer arrive in any order.
    /// </summary>
    /// <returns><see langword="false"/> if an invalidation record that may apply to the entry has already been evicted.</returns>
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

    /// <summary>
    /// Records the eviction of any entry, and returns the tombstone (a lapse) that replaces it. If an invalidation record that is being
    /// evicted may apply to the entry, the tombstone gets a renewal time in the future, so that a concurrent read on another member
    /// cannot keep the entry alive.
    /// </summary>
    /// <param name="entry">The entry.</param>
    /// <param name="now">The present time on the clock for timestamps.</param>
    public ExpiringEntry Evict(MapEntry entry, long now)
    {
        ExpiringEntry lapse = entry.ToLapse();
        if (IsInvalidation(entry))
        {
            _evictedUpTo = Math.Max(_evictedUpTo, RankOf(entry));
        }
        else if (entry.Stamp.Time <= Math.Max(_cutoff, _evictedUpTo) && IsTarget(entry))
        {
            Lifetime life = lapse.Life with { Renewed = Renewal.Max(entry.Renewed, Renewal.At(now + LapseLead)) };
            lapse = new ExpiringEntry(entry.Key, entry.Stamp, value: null, life) { ReplacedDeadline = entry.Deadline };
        }

        return lapse;
    }

    private bool IsInvalidation(MapEntry entry) => !entry.IsRemoval && kinds.Of(entry) == EntryKind.Invalidation;

    private bool IsTarget(MapEntry entry) =>
        entry is { Value: { } value, IsSliding: false } && _chosenScope?.Includes(entry.Key, value) != false && !IsInvalidation(entry);

    private bool Includes(MapEntry entry) => IsTarget(entry) || IsInvalidation(entry);

    private long RankOf(MapEntry entry) => entry.Stamp.Time + (IsInvalidation(entry) ? LateWriteMargin : 0);

    /// <summary>
    /// Returns whether an entry belongs in the eviction queue: it is an invalidation record or may be invalidated by one, and is not
    /// after the cutoff time. The timestamp is tested first because that is cheap, and no entry is sorted earlier than its timestamp.
    /// </summary>
    private bool IsChosen(MapEntry entry) => entry.Stamp.Time <= _cutoff && Includes(entry) && RankOf(entry) <= _cutoff;

    /// <summary>
    /// Fills the eviction queue: it picks a cutoff time from a sample, and then scans the map for all invalidation records up to that
    /// time, and the entries that they may apply to. A sample alone would not do, because no older entry may be overlooked.
    /// </summary>
    private void Choose()
    {
        _cutoff = SampleRank();
        List<MapEntry> found = [];
        for (int bucket = 0; bucket < SharedEntries.BucketCount; bucket++)
        {
            bool hasValues = kinds.IsInBucket(EntryKind.Fixed, bucket) || kinds.IsInBucket(EntryKind.ReadFixed, bucket);
            if (hasValues || kinds.IsInBucket(EntryKind.Invalidation, bucket))
            {
                found.Clear();
                entries.CollectUpTo(bucket, hasValues ? _cutoff : _cutoff - LateWriteMargin, found);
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
        return ranks[Math.Min((ranks.Count - 1) / 8, sampled * MaximumQueuedPerScan / SharedEntries.BucketCount)];
    }
}
