using Gossip.RateLimiting.Counting;

namespace Gossip.RateLimiting.Concurrency;

/// <summary>The permits that one instance holds for each key.</summary>
internal static class HeldPermits
{
    /// <summary>Adds or removes permits. A key without permits has no entry.</summary>
    public static void Change(this Dictionary<Key, int> held, Key key, int permits)
    {
        if ((held[key] = held.GetValueOrDefault(key) + permits) == 0)
        {
            held.Remove(key);
        }
    }
}
