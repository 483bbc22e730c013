namespace Gossip.AspNetCore.EarlyCaching;

/// <summary>The keys for which the cache has answered "no entry" before it could know. Guarded by <see cref="EarlyChanges"/>.</summary>
internal sealed class GuessedMisses
{
    /// <summary>At least this many of the latest are remembered. A host that never starts can read without end.</summary>
    private const int Remembered = 100_000;

    private Dictionary<string, long> _latest = [];
    private Dictionary<string, long> _earlier = [];

    public void Add(string key, long timestamp)
    {
        long first = Take(key) ?? timestamp;
        if (_latest.Count == Remembered)
        {
            _earlier = _latest;
            _latest = [];
        }

        _latest[key] = first;
    }

    /// <summary>Forgets a key, and returns the timestamp of its first miss, if it had one.</summary>
    public long? Take(string key) => _latest.Remove(key, out long timestamp) || _earlier.Remove(key, out timestamp) ? timestamp : null;
}
