namespace Gossip.Caching.Distributed.Migration;

/// <summary>
/// Remembers the keys of an instance's <see cref="LoneWrite"/>s until a migrator has handled them. Most applications never have a store,
/// so it takes only a little memory, and then notes that it is full. Can be called from any thread.
/// </summary>
/// <param name="cacheMemory">The limit of the cache in bytes, of which it takes a sixteenth at most.</param>
/// <param name="time">The clock.</param>
internal sealed class LoneWriteLog(long cacheMemory, TimeProvider time)
{
    /// <summary>In bytes. Enough for about 25,000 sessions.</summary>
    private const long MostMemory = 4 << 20;

    private const int BatchLength = 1000;

    /// <summary>In bytes. What a key takes besides its characters.</summary>
    private const int Overhead = 80;

    private readonly long _capacity = Math.Min(MostMemory, cacheMemory / 16);
    private readonly Lock _gate = new();
    private readonly Dictionary<string, Change> _open = new(StringComparer.Ordinal);
    private long _bytes;

    /// <summary>The timestamp of the first write for which there was no room.</summary>
    private long? _forgotten;
    private Offer? _offered;

    /// <summary>Whether a migrator has handled all keys.</summary>
    public bool IsEmpty
    {
        get
        {
            lock (_gate)
            {
                return _open.Count == 0 && _offered is null or { Changes: [] };
            }
        }
    }

    /// <param name="key">The application's key.</param>
    /// <param name="tagTime">See <see cref="LoneWrite.TagTime"/>.</param>
    public void Add(string key, long tagTime)
    {
        long now = time.GetTimestamp();
        lock (_gate)
        {
            if (_open.TryGetValue(key, out Change earlier))
            {
                _open[key] = new Change(now, Math.Max(earlier.TagTime, tagTime));
            }
            else if (_bytes + SizeOf(key) <= _capacity)
            {
                _open.Add(key, new Change(now, tagTime));
                _bytes += SizeOf(key);
            }
            else
            {
                _forgotten ??= now;
            }
        }
    }

    /// <summary>Returns the batch that waits to be handled, which is the next one if it is named.</summary>
    public LoneWriteBatch Take(Guid handled)
    {
        lock (_gate)
        {
            if (_offered is null or { Changes: [], Forgotten: null } || _offered.Id == handled)
            {
                _offered = TakeNext();
            }

            return new LoneWriteBatch(
                _offered.Id,
                Array.ConvertAll(_offered.Changes, one => new LoneWrite(one.Key, time.GetElapsedTime(one.Value.At), one.Value.TagTime)),
                _offered.Forgotten is { } forgotten ? time.GetElapsedTime(forgotten) : null);
        }
    }

    private static long SizeOf(string key) => Overhead + ((long)sizeof(char) * key.Length);

    private Offer TakeNext()
    {
        var offer = new Offer(Guid.NewGuid(), [.. _open.Take(BatchLength)], _forgotten);
        _forgotten = null;
        foreach ((string key, _) in offer.Changes)
        {
            _open.Remove(key);
            _bytes -= SizeOf(key);
        }

        return offer;
    }

    private readonly record struct Change(long At, long TagTime);

    private sealed record Offer(Guid Id, KeyValuePair<string, Change>[] Changes, long? Forgotten);
}
