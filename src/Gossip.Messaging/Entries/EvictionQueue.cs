namespace Gossip.Messaging.Entries;

/// <summary>
/// Finds the least recently used entries of one <see cref="EntryKind"/>, as candidates for eviction. A large map is only
/// sampled (approximate LRU), so the order costs no memory for each entry.
/// </summary>
internal sealed class EvictionQueue(SharedEntries entries, EntryKindTotals kinds, EntryKind kind)
{
    /// <summary>
    /// How many entries are sampled at least, if there are that many, to find candidates for eviction. The least recently used eighth of
    /// the sample is queued.
    /// </summary>
    private const int SampleLength = 4096;

    private readonly Queue<(string Key, long Rank)> _candidates = new();
    private int _nextBucket;

    /// <summary>
    /// Returns the entry of this kind to evict next, without removing it. It skips candidates that were used or replaced since they were
    /// sampled.
    /// </summary>
    /// <returns><see langword="null"/> if the kind has no entry.</returns>
    public MapEntry? Peek()
    {
        while (kinds[kind] > 0)
        {
            if (!_candidates.TryPeek(out (string Key, long Rank) next))
            {
                Choose();
            }
            else if (entries.Find(next.Key, MapEntry.HashKey(next.Key)) is { } entry && Includes(entry) && RankOf(entry) == next.Rank)
            {
                return entry;
            }
            else
            {
                _candidates.Dequeue();
            }
        }

        return null;
    }

    private static long RankOf(MapEntry entry) => entry.WasRead ? entry.LastUse : entry.Stamp.Time;

    private bool Includes(MapEntry entry) => !entry.IsRemoval && kinds.Of(entry) == kind;

    private void Choose()
    {
        List<MapEntry> sample = Sample();
        int count = (sample.Count + 7) / 8;
        foreach (MapEntry entry in sample.OrderBy(entry => (RankOf(entry), entry.Change)).Take(count))
        {
            _candidates.Enqueue((entry.Key, RankOf(entry)));
        }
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
