using System.Runtime.InteropServices;

namespace Gossip.RateLimiting.Counting;

/// <summary>
/// The counts of a limited number of keys. Keys that use no permits are removed as it grows. When it is full, it forgets the quarter of the keys
/// that were asked for longest ago. Not thread-safe.
/// </summary>
internal sealed class CountTable(int maximumKeys, TimeProvider time)
{
    private const int FirstSweep = 1024;

    private readonly long _origin = time.GetTimestamp();
    private readonly Dictionary<Key, Count> _counts = [];
    private int _sweepAt = Math.Min(FirstSweep, maximumKeys);
    private long _uses;

    public int Keys => _counts.Count;

    /// <summary>The number of keys that were forgotten while they had permits in use.</summary>
    public long Evicted { get; private set; }

    private long Now => time.GetElapsedTime(_origin).Ticks;

    public Decision Take(in Question question)
    {
        long now = Now;
        return Find(question.Key, question.Rule.Pace, now).Take(question.Permits, question.Rule.Limit, now);
    }

    /// <summary>Counts permits that were granted elsewhere.</summary>
    public void Add(in Question granted) => Find(granted.Key, granted.Rule.Pace, Now).Add(granted.Permits);

    /// <summary>Adds counts that <see cref="Remove"/> has returned, here or on another instance.</summary>
    public void Add(List<(Key Key, Count Count)> counts)
    {
        long now = Now;
        foreach ((Key key, Count moved) in counts)
        {
            Count other = moved with { Start = now + moved.Start };
            other.AdvanceTo(now);
            Find(key, other.Pace, now).Add(other);
        }
    }

    /// <summary>Removes counts, and returns those in use. Their times are relative to now, so clocks need not agree.</summary>
    /// <param name="mostBytes">About how long they may be in a message.</param>
    public List<(Key Key, Count Count)> Remove(int mostBytes)
    {
        long now = Now;
        List<(Key, Count)> removed = [];
        foreach (Key key in _counts.Keys)
        {
            _counts.Remove(key, out Count count);
            count.AdvanceTo(now);
            if (count.Used > 0)
            {
                removed.Add((key, count with { Start = count.Start - now }));
                if ((mostBytes -= 64 + (5 * count.Pace.Segments)) <= 0)
                {
                    break;
                }
            }
        }

        return removed;
    }

    private ref Count Find(Key key, Pace pace, long now)
    {
        if (_counts.Count >= _sweepAt && !_counts.ContainsKey(key))
        {
            Sweep(now);
        }

        ref Count count = ref CollectionsMarshal.GetValueRefOrAddDefault(_counts, key, out bool exists);
        if (!exists || count.Pace.Segments != pace.Segments)
        {
            count = new Count(pace, now);
        }

        (count.Pace, count.LastUse) = (pace, ++_uses);
        count.AdvanceTo(now);
        return ref count;
    }

    private void Sweep(long now)
    {
        foreach (Key key in _counts.Keys)
        {
            ref Count count = ref CollectionsMarshal.GetValueRefOrNullRef(_counts, key);
            count.AdvanceTo(now);
            if (count.Used == 0)
            {
                _counts.Remove(key);
            }
        }

        int excess = _counts.Count - (int)(maximumKeys * 3L / 4);
        if (excess > 0 && _sweepAt == maximumKeys)
        {
            Evict(excess);
        }

        _sweepAt = (int)Math.Min(Math.Max(FirstSweep, 2L * _counts.Count), maximumKeys);
    }

    private void Evict(int keys)
    {
        long[] uses = [.. _counts.Values.Select(count => count.LastUse)];
        Array.Sort(uses);
        foreach ((Key key, Count count) in _counts)
        {
            if (count.LastUse <= uses[keys - 1])
            {
                _counts.Remove(key);
            }
        }

        Evicted += keys;
    }
}
