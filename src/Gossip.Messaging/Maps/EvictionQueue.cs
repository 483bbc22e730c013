namespace Gossip.Messaging.Maps;

/// <summary>
/// Finds the least recently used entries of one kind. A large map is sampled, so the order costs no memory for each entry.
/// </summary>
internal sealed class EvictionQueue(SharedEntries entries, EntryKinds kinds, EntryKind kind)
{
    /// <summary>The oldest eighth of at least this many entries goes.</summary>
    private const int SampleLength = 4096;

    /// <summary>About this many entries are sorted at most, because the map is locked meanwhile.</summary>
    private const int MostChosen = 8192;

    /// <summary>In ticks. A value can be written a moment after the record that invalidates it.</summary>
    private const long LateWrite = TimeSpan.TicksPerSecond;

    private readonly Queue<(string Key, long Rank)> _chosen = new();
    private int _nextBucket;

    /// <summary>Returns the entry that goes next. Before an invalidation come all entries that it may apply to.</summary>
    /// <returns><see langword="null"/> if the kind has no entry.</returns>
    public MapEntry? Peek()
    {
        while (kinds[kind] > 0)
        {
            if (!_chosen.TryPeek(out (string Key, long Rank) next))
            {
                Choose();
            }
            else if (entries.Find(next.Key, MapEntry.HashKey(next.Key)) is { } entry && Includes(entry) && RankOf(entry) == next.Rank)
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

    private bool Includes(MapEntry entry) =>
        !entry.IsRemoval && (kind == EntryKind.Invalidation ? !entry.IsSliding : kinds.Of(entry) == kind);

    private long RankOf(MapEntry entry) => kind == EntryKind.Invalidation
        ? entry.Stamp.Time + (kinds.Of(entry) == kind ? LateWrite : 0)
        : Math.Max(entry.Stamp.Time, entry.Renewed);

    private void Choose()
    {
        List<MapEntry> sample = Sample();
        int count = (sample.Count + 7) / 8;
        if (kind == EntryKind.Invalidation)
        {
            // Here no older entry may be overlooked, so the sample only says how far to go.
            int index = (int)Math.Min(count - 1, (long)sample.Count * MostChosen / entries.Count);
            sample = FindAllUpTo(sample.Select(RankOf).Order().ElementAt(index));
            count = Math.Min(sample.Count, (entries.Count + 7) / 8);
        }

        foreach (MapEntry entry in sample.OrderBy(entry => (RankOf(entry), entry.Change)).Take(count))
        {
            _chosen.Enqueue((entry.Key, RankOf(entry)));
        }
    }

    private List<MapEntry> FindAllUpTo(long rank)
    {
        List<MapEntry> found = [];
        for (int bucket = 0; bucket < SharedEntries.BucketCount; bucket++)
        {
            // The stamp is cheap to look at, unlike the kind. No rank is earlier.
            bool hasValues = kinds.IsInBucket(EntryKind.Fixed, bucket) || kinds.IsInBucket(EntryKind.ReadFixed, bucket);
            if (hasValues || kinds.IsInBucket(kind, bucket))
            {
                entries.CollectUpTo(bucket, hasValues ? rank : rank - LateWrite, found);
            }
        }

        return found.FindAll(entry => Includes(entry) && RankOf(entry) <= rank);
    }

    private List<MapEntry> Sample()
    {
        List<MapEntry> sample = [];
        for (int buckets = 0; buckets < SharedEntries.BucketCount && sample.Count < SampleLength; buckets++)
        {
            _nextBucket = (_nextBucket + 1) % SharedEntries.BucketCount;
            if (kinds.IsInBucket(kind, _nextBucket))
            {
                sample.AddRange(entries.Bucket(_nextBucket).Where(Includes));
            }
        }

        return sample;
    }
}
