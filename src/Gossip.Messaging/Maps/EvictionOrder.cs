namespace Gossip.Messaging.Maps;

/// <summary>
/// Chooses the entries to evict: all without a sliding expiry before any with one, and among each the least recently written or renewed. A large map
/// is sampled, so the order costs no memory for each entry.
/// </summary>
internal sealed class EvictionOrder(SharedEntries entries)
{
    /// <summary>The oldest eighth of at least this many entries goes.</summary>
    private const int SampleLength = 4096;

    private readonly Queue<(string Key, long LastUse)> _fixed = new();
    private readonly Queue<(string Key, long LastUse)> _sliding = new();
    private int _nextBucket;

    /// <returns><see langword="null"/> if there is no entry.</returns>
    public MapEntry? Next()
    {
        bool isSliding = entries.FixedCount == 0;
        Queue<(string Key, long LastUse)> chosen = isSliding ? _sliding : _fixed;
        while (entries.Count > 0)
        {
            if (!chosen.TryDequeue(out (string Key, long LastUse) next))
            {
                Choose(chosen, isSliding);
            }
            else if (entries.Find(next.Key, MapEntry.HashKey(next.Key)) is { IsRemoval: false } entry && LastUse(entry) == next.LastUse && entry.IsSliding == isSliding)
            {
                return entry;
            }
        }

        return null;
    }

    private static long LastUse(MapEntry entry) => Math.Max(entry.Stamp.Time, entry.Renewed);

    private void Choose(Queue<(string Key, long LastUse)> chosen, bool isSliding)
    {
        List<MapEntry> sample = [];
        for (int buckets = 0; buckets < SharedEntries.BucketCount && sample.Count < SampleLength; buckets++)
        {
            _nextBucket = (_nextBucket + 1) % SharedEntries.BucketCount;
            if (isSliding ? entries.Hashes[_nextBucket] != 0 : entries.FixedCounts[_nextBucket] > 0)
            {
                sample.AddRange(entries.Bucket(_nextBucket).Where(entry => !entry.IsRemoval && entry.IsSliding == isSliding));
            }
        }

        foreach (MapEntry entry in sample.OrderBy(entry => (LastUse(entry), entry.Change)).Take((sample.Count + 7) / 8))
        {
            chosen.Enqueue((entry.Key, LastUse(entry)));
        }
    }
}
