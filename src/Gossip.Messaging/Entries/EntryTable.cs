using System.Numerics;
using System.Runtime.CompilerServices;

namespace Gossip.Messaging.Entries;

/// <summary>
/// The versions in one bucket, by their key: a hash table with linear probing. One thread changes it while any number read it without a lock. A
/// concurrent dictionary would take 40 bytes more for each entry.
/// </summary>
/// <param name="seed">Differs among processes, so that keys cannot be chosen to collide.</param>
internal sealed class EntryTable(ulong seed)
{
    private const int Smallest = 4;

    /// <summary>Stands where a version was, so that a search goes on.</summary>
    private static readonly MapEntry Vacated = new("", default, value: null);

    /// <summary>At least a quarter is empty. Its length is a power of two.</summary>
    private volatile MapEntry?[] _slots = new MapEntry?[Smallest];
    private int _taken;

    public int Count { get; private set; }

    /// <summary>All versions. The table must not change meanwhile.</summary>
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

    /// <summary>Adds the versions that were written up to a time. A plain loop lets the processor fetch many of them together.</summary>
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

    /// <summary>Can be called from any thread.</summary>
    public MapEntry? Find(string key, ulong keyHash) => Search(_slots, key, keyHash, out _);

    /// <returns>The version that it replaces.</returns>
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

    /// <summary>Removes a version that is in the table.</summary>
    public void Remove(MapEntry entry)
    {
        Search(_slots, entry.Key, entry.KeyHash, out int slot);
        Volatile.Write(ref _slots[slot], Vacated);
        if (--Count < _slots.Length / 8)
        {
            Resize();
        }
    }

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
