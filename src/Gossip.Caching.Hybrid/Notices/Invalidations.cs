using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace Gossip.Caching.Notices;

/// <summary>
/// Numbers the invalidations of a cache, so that a load can tell whether its result became stale while it ran. Names share the slots of a fixed
/// table. So memory is bounded, and a collision only keeps one fresh result out of the cache.
/// </summary>
/// <param name="everything">The tag that stands for all entries.</param>
internal sealed class Invalidations(string everything)
{
    /// <summary>128 KiB. With 1,000 invalidations a second, a load of 100 ms collides once in 160 times for its key and for each tag.</summary>
    private const int Slots = 1 << 14;

    /// <summary>Gives the sets of a key another slot than its invalidations.</summary>
    private const long SeedOfSets = 1;

    private readonly Lock _gate = new();
    private readonly long[] _lastOfName = new long[Slots];
    private long _lastOfAll;
    private long _count;

    /// <summary>The number of invalidations so far. A load reads it before it begins.</summary>
    public long Count => Volatile.Read(ref _count);

    /// <summary>Records the invalidation of a key. Call it before the entry is removed.</summary>
    public void AddKey(string key) => Add(ref SlotOf(key));

    /// <summary>Records the invalidation of a tag. Call it before the entries are removed.</summary>
    public void AddTag(string tag) => Add(ref tag == everything ? ref _lastOfAll : ref SlotOf(tag));

    /// <summary>Records a set on this instance. It outdates a running load, but gives no reason to remove the entry.</summary>
    public void AddSet(string key) => Add(ref SlotOf(key, SeedOfSets));

    /// <summary>Like <see cref="AnySince"/>, and also counts a set of the key.</summary>
    public bool AnyChangeSince(long count, string? key, IEnumerable<string>? tags) =>
        AnySince(count, key, tags) || (key is not null && Volatile.Read(ref SlotOf(key, SeedOfSets)) > count);

    /// <summary>Returns whether an entry has been invalidated since <see cref="Count"/> had a value.</summary>
    public bool AnySince(long count, string? key, IEnumerable<string>? tags)
    {
        if (Count == count)
        {
            return false;
        }

        if (Volatile.Read(ref _lastOfAll) > count || (key is not null && Volatile.Read(ref SlotOf(key)) > count))
        {
            return true;
        }

        foreach (string tag in tags ?? [])
        {
            if (Volatile.Read(ref SlotOf(tag)) > count)
            {
                return true;
            }
        }

        return false;
    }

    private void Add(ref long last)
    {
        lock (_gate)
        {
            Volatile.Write(ref last, _count + 1);
            Interlocked.Increment(ref _count);
        }
    }

    private ref long SlotOf(string name, long seed = 0) =>
        ref _lastOfName[XxHash3.HashToUInt64(MemoryMarshal.AsBytes(name.AsSpan()), seed) % Slots];
}
