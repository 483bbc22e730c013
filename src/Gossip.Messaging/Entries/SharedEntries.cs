using System.Diagnostics;

namespace Gossip.Messaging.Entries;

/// <summary>
/// Stores a map's shared entries (those that no single member owns) and their tombstones, in buckets by the hash of the key. Each bucket
/// has a hash of its content, so that two members find their differences without comparing all entries. The tombstones of expired or
/// evicted entries (lapses) can be looked up by key, but are left out of the hashes and the totals.
/// </summary>
/// <param name="seed">The seed of the buckets' hash tables. It differs among processes, so that keys cannot be chosen to collide.</param>
internal sealed class SharedEntries(ulong seed)
{
    public const int BucketCount = 1024;

    /// <summary>
    /// Sorts tombstones by timestamp, and then by local sequence number (<see cref="MapEntry.Change"/>). That number is unique
    /// and never changes for a tombstone, so the order is total and stable.
    /// </summary>
    private static readonly Comparer<MapEntry> OldestFirst =
        Comparer<MapEntry>.Create((one, other) => (one.Stamp.Time, one.Change).CompareTo((other.Stamp.Time, other.Change)));

    private readonly EntryTable?[] _buckets = new EntryTable?[BucketCount];
    private readonly ulong[] _hashes = new ulong[BucketCount];
    private readonly SortedSet<MapEntry> _removals = new(OldestFirst);

    /// <summary>The keys of the entries whose writer has flagged the value as special, such as a reference to other entries.</summary>
    public HashSet<string> MarkedKeys { get; } = new(StringComparer.Ordinal);

    /// <summary>
    /// For each bucket, the XOR of the hashes of its entries and of its tombstones of explicit removals; 0 if it has none. Members
    /// compare these to find the buckets that differ.
    /// </summary>
    public ReadOnlySpan<ulong> Hashes => _hashes;

    /// <summary>The entries that have an expiry, in the order of their deadlines.</summary>
    public ExpiryQueue Expiries { get; } = new();

    /// <summary>
    /// The memory that each eviction group of entries takes; <see langword="null"/> if the map has no memory limit, and so never evicts.
    /// </summary>
    public EntryKindTotals? Kinds { get; init; }

    /// <summary>
    /// The XOR of the hashes of all entries, and of the tombstones of explicit removals. Two members with the same value take their
    /// copies for equal.
    /// </summary>
    public ulong Hash { get; private set; }

    /// <summary>The number of entries that have a value. Tombstones are not counted.</summary>
    public int Count { get; private set; }

    /// <summary>The number of tombstones that are kept for explicitly removed entries.</summary>
    public int RemovalCount => _removals.Count;

    /// <summary>
    /// The tombstones of explicitly removed entries, the oldest timestamp first. The map must not change during the enumeration.
    /// </summary>
    public IEnumerable<MapEntry> RemovalsFromOldest => _removals;

    /// <summary>
    /// The tombstones of explicitly removed entries, the newest timestamp first. The map must not change during the enumeration.
    /// </summary>
    public IEnumerable<MapEntry> RemovalsFromNewest => _removals.Reverse();

    /// <summary>The estimated memory, in bytes, of the entries and of the tombstones of explicitly removed entries.</summary>
    public long Memory { get; private set; }

    /// <summary>
    /// The local sequence number of the latest change. It rises with each version that is stored, and with each renewal of a sliding
    /// expiry.
    /// </summary>
    public long LastChange { get; private set; }

    /// <summary>How many tombstones this copy has stored so far, for removed, expired and evicted entries. It never decreases.</summary>
    public long TombstonesStored { get; private set; }

    /// <summary>
    /// The changes that have not been written to this instance's snapshot journal yet. It is <see langword="null"/> while no journal is
    /// open, and changes are then not collected.
    /// </summary>
    public JournalChanges? Unsaved { get; set; }

    public IEnumerable<MapEntry> All => Enumerable.Range(0, BucketCount).SelectMany(Bucket);

    public static int BucketOf(ulong keyHash) => (int)(keyHash % BucketCount);

    public IEnumerable<MapEntry> Bucket(int index) => _buckets[index]?.All.Where(entry => !entry.IsLapse) ?? [];

    /// <summary>Adds to the list each entry or tombstone of a bucket whose timestamp is at or before the given time.</summary>
    public void CollectUpTo(int bucket, long time, List<MapEntry> found) => _buckets[bucket]?.CollectUpTo(time, found);

    /// <summary>Returns the number of keys in a bucket, including those that have only a tombstone of any kind.</summary>
    public int CountIn(int bucket) => _buckets[bucket]?.Count ?? 0;

    /// <summary>
    /// Returns what is stored for a key: its entry, or the tombstone of its removal, expiry or eviction; <see langword="null"/> if there
    /// is nothing. Can be called from any thread.
    /// </summary>
    public MapEntry? Find(string key, ulong keyHash) => _buckets[BucketOf(keyHash)]?.Find(key, keyHash);

    /// <summary>Returns whether this same object is still the stored version of its key, and has not been replaced or dropped.</summary>
    public bool Has(MapEntry entry) => Find(entry.Key, entry.KeyHash) == entry;

    /// <summary>
    /// Stores an entry or a tombstone, and updates the hashes, the totals and the expiry queue. Returns the version of the key that it
    /// replaces, if any. The caller must have checked which is newer.
    /// </summary>
    public MapEntry? Put(MapEntry entry)
    {
        int bucket = BucketOf(entry.KeyHash);
        entry.Change = ++LastChange;
        MapEntry? replaced = (_buckets[bucket] ??= new EntryTable(seed)).Put(entry);
        TombstonesStored += entry.IsRemoval ? 1 : 0;
        Account(replaced, -1);
        Account(entry, +1);
        Expiries.Replace(replaced, entry);
        Unsaved?.Merge(entry, MapOffer.Shared);
        return replaced;
    }

    /// <summary>
    /// Sets a newer renewal (the record of its last use) on a stored entry, and updates the hashes, the expiry queue and the changes for
    /// the journal.
    /// </summary>
    public void Renew(ExpiringEntry entry, Renewal renewed)
    {
        Account(entry, -1);
        entry.RenewedAt = renewed;
        if (entry.IsSliding)
        {
            entry.Change = ++LastChange;
            Expiries.Reschedule(entry);
        }

        Unsaved?.Merge(entry, MapOffer.Renewal);
        Account(entry, +1);
    }

    /// <summary>Deletes a stored entry or tombstone from this copy, and leaves no tombstone in its place.</summary>
    public void Forget(MapEntry entry)
    {
        _buckets[BucketOf(entry.KeyHash)]!.Remove(entry);
        Account(entry, -1);
        Expiries.Replace(entry, null);
    }

    private void Account(MapEntry? entry, int sign)
    {
        if (entry is null or { IsLapse: true })
        {
            return;
        }

        (int bucket, ulong hash) = (BucketOf(entry.KeyHash), entry.Hash());
        Hash ^= hash;
        _hashes[bucket] ^= hash;
        Memory += sign * entry.Memory;
        if (!entry.IsRemoval)
        {
            Count += sign;
            Kinds?.Account(entry, sign);
        }
        else if (sign > 0)
        {
            _removals.Add(entry);
        }
        else
        {
            bool wasFound = _removals.Remove(entry);
            Debug.Assert(wasFound, "The place of a removal in the order does not change.");
        }

        if (entry is ExpiringEntry { IsMarked: true })
        {
            _ = sign > 0 ? MarkedKeys.Add(entry.Key) : MarkedKeys.Remove(entry.Key);
        }
    }
}
