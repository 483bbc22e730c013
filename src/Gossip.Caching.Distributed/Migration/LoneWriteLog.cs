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

    /// <summary>The batches that wait to be handled. Later writes stay open until all of these are.</summary>
    private readonly List<Offer> _offered = [];
    private long _bytes;

    /// <summary>The timestamp of the first write for which there was no room.</summary>
    private long? _forgotten;

    /// <summary>Whether a migrator has handled all keys.</summary>
    public bool IsEmpty
    {
        get
        {
            lock (_gate)
            {
                return _open.Count == 0 && _offered.TrueForAll(offer => offer.Changes is []);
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

    /// <summary>
    /// Forgets the named batch, and returns one that waits to be handled. They take turns, so a migrator whose store fails still gets all.
    /// </summary>
    public LoneWriteBatch Take(Guid handled)
    {
        lock (_gate)
        {
            if (_offered.Find(offer => offer.Id == handled) is { } done)
            {
                _offered.Remove(done);
                _bytes -= done.Changes.Sum(change => SizeOf(change.Key));
            }

            if (_offered.Count == 0)
            {
                OfferOpenWrites();
            }

            if (_offered is not [var next, ..])
            {
                return new LoneWriteBatch(Guid.NewGuid(), [], Forgotten: null);
            }

            _offered.RemoveAt(0);
            _offered.Add(next);
            return new LoneWriteBatch(
                next.Id,
                Array.ConvertAll(next.Changes, one => new LoneWrite(one.Key, time.GetElapsedTime(one.Value.At), one.Value.TagTime)),
                next.Forgotten is { } forgotten ? time.GetElapsedTime(forgotten) : null);
        }
    }

    private static long SizeOf(string key) => Overhead + ((long)sizeof(char) * key.Length);

    private void OfferOpenWrites()
    {
        if (_open.Count == 0 && _forgotten is null)
        {
            return;
        }

        foreach (KeyValuePair<string, Change>[] changes in _open.Chunk(BatchLength).DefaultIfEmpty([]))
        {
            _offered.Add(new Offer(Guid.NewGuid(), changes, _forgotten));
            _forgotten = null;
        }

        _open.Clear();
    }

    private readonly record struct Change(long At, long TagTime);

    private sealed record Offer(Guid Id, KeyValuePair<string, Change>[] Changes, long? Forgotten);
}
