namespace Gossip.Messaging.Maps;

/// <summary>
/// The entries that belong to all members, and the removals that are remembered. They are in buckets by the hash of their key. Each bucket has a hash of
/// its content, so that two members find their differences without comparing all entries.
/// </summary>
internal sealed class SharedEntries
{
    public const int BucketCount = 1024;

    private readonly Dictionary<string, MapEntry>?[] _buckets = new Dictionary<string, MapEntry>?[BucketCount];
    private readonly ulong[] _hashes = new ulong[BucketCount];

    /// <summary>The hash of each bucket's content; 0 if it is empty.</summary>
    public ReadOnlySpan<ulong> Hashes => _hashes;

    /// <summary>The hash of all entries.</summary>
    public ulong Hash { get; private set; }

    /// <summary>The number of entries that exist.</summary>
    public int Count { get; private set; }

    /// <summary>The number of remembered removals.</summary>
    public int RemovalCount { get; private set; }

    /// <summary>The number of the latest change.</summary>
    public long LastChange { get; private set; }

    public IEnumerable<MapEntry> All => _buckets.SelectMany(bucket => bucket?.Values.AsEnumerable() ?? []);

    public static int BucketOf(ulong keyHash) => (int)(keyHash % BucketCount);

    public IReadOnlyCollection<MapEntry> Bucket(int index) => _buckets[index]?.Values ?? (IReadOnlyCollection<MapEntry>)[];

    /// <summary>Returns the entry or its removal.</summary>
    public MapEntry? Find(string key, ulong keyHash) => _buckets[BucketOf(keyHash)]?.GetValueOrDefault(key);

    /// <summary>Adds an entry or a removal in place of the one with the same key.</summary>
    public void Put(MapEntry entry)
    {
        Dictionary<string, MapEntry> bucket = _buckets[BucketOf(entry.KeyHash)] ??= new(StringComparer.Ordinal);
        if (bucket.TryGetValue(entry.Key, out MapEntry? replaced))
        {
            Account(replaced, -1);
        }

        entry.Change = ++LastChange;
        bucket[entry.Key] = entry;
        Account(entry, +1);
    }

    /// <summary>Forgets a removal.</summary>
    public void Forget(MapEntry removal)
    {
        _buckets[BucketOf(removal.KeyHash)]!.Remove(removal.Key);
        Account(removal, -1);
    }

    private void Account(MapEntry entry, int sign)
    {
        ulong hash = entry.Hash();
        Hash ^= hash;
        _hashes[BucketOf(entry.KeyHash)] ^= hash;
        Count += entry.IsRemoval ? 0 : sign;
        RemovalCount += entry.IsRemoval ? sign : 0;
    }
}
