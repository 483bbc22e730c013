using System.Numerics;
using System.Runtime.CompilerServices;

namespace Gossip.Messaging.Entries;

/// <summary>
/// A hash table with linear probing that holds the entries and tombstones of one bucket of a map, by key. One thread changes it while any
/// number read it without a lock. A concurrent dictionary would take 40 bytes more for each entry.
/// </summary>
/// <param name="seed">Differs among processes, so that keys cannot be chosen to collide.</param>
internal sealed class EntryTable(ulong seed)
{
    private const int Smallest = 4;

    /// <summary>The placeholder that is left in the slot of a deleted entry, so that linear probing continues past that slot.</summary>
    private static readonly MapEntry Vacated = new("", default, value: null);

    /// <summary>
    /// The array of the hash table. Its length is a power of two, and at least a quarter of it is empty, so that each search ends.
    /// </summary>
    private volatile MapEntry?[] _slots = new MapEntry?[Smallest];
    private int _taken;

    public int Count { get; private set; }

    /// <summary>Enumerates the entries and tombstones in the table. The table must not change during the enumeration.</summary>
    public IEnumerable<MapEntry> All
    {
        get
        {
            foreach (MapEntry? entry in _slots)
            {
                if (entry is not null && entry != Vacated)
                {
                    yield return entry;
                }
            }
        }
    }

    /// <summary>
    /// Adds to the list each entry or tombstone whose timestamp is at or before the given time. It is a plain loop, so that the processor
    /// can fetch many entries from memory in parallel.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveOptimization)]
    public void CollectUpTo(long time, List<MapEntry> found)
    {
        MapEntry vacated = Vacated;
        foreach (MapEntry? entry in _slots)
        {
            if (entry is not null && entry.Stamp.Time <= time && entry != vacated)
            {
                found.Add(entry);
            }
        }
    }

    /// <summary>
    /// Returns the entry or tombstone with this key; <see langword="null"/> if there is none. Can be called from any thread.
    /// </summary>
    public MapEntry? Find(string key, ulong keyHash) => Search(_slots, key, keyHash, out _);

    /// <summary>Stores an entry or a tombstone, in place of the one with the same key.</summary>
    /// <returns>The one that it replaces, if any.</returns>
    public MapEntry? Put(MapEntry entry)
    {
        MapEntry? replaced = Search(_slots, entry.Key, entry.KeyHash, out int slot);
        if (replaced is null)
        {
            // Grows first: a reader may still search the old slots, and only an empty one ends its search.
            Count++;
            if (++_taken > _slots.Length * 3 / 4)
            {
                Resize();
                Search(_slots, entry.Key, entry.KeyHash, out slot);
            }
        }

        Volatile.Write(ref _slots[slot], entry);
        return replaced;
    }

    /// <summary>Deletes an entry, which must be in the table, and shrinks the table if it has become sparse.</summary>
    public void Remove(MapEntry entry)
    {
        Search(_slots, entry.Key, entry.KeyHash, out int slot);
        Volatile.Write(ref _slots[slot], Vacated);
        if (--Count < _slots.Length / 8)
        {
            Resize();
        }
    }

    /// <summary>Looks for a key by linear probing, and returns its entry; <see langword="null"/> if there is none.</summary>
    /// <param name="slots">The table.</param>
    /// <param name="key">The key.</param>
    /// <param name="keyHash">Its hash.</param>
    /// <param name="slot">Where the key is, or else the empty slot where it belongs.</param>
    private MapEntry? Search(MapEntry?[] slots, string key, ulong keyHash, out int slot)
    {
        int mask = slots.Length - 1;
        for (slot = (int)((keyHash * (seed | 1)) >> BitOperations.LeadingZeroCount((ulong)mask)); slots[slot] is { } entry; slot = (slot + 1) & mask)
        {
            if (entry.KeyHash == keyHash && entry != Vacated && entry.Key == key)
            {
                return entry;
            }
        }

        return null;
    }

    private void Resize()
    {
        var slots = new MapEntry?[Math.Max(Smallest, BitOperations.RoundUpToPowerOf2((uint)Count * 2))];
        foreach (MapEntry entry in All)
        {
            Search(slots, entry.Key, entry.KeyHash, out int slot);
            slots[slot] = entry;
        }

        (_slots, _taken) = (slots, Count);
    }
}
