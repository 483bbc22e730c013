namespace Gossip.Messaging.Maps;

/// <content>What has happened to a key lately.</content>
internal sealed partial class MapReplica
{
    /// <inheritdoc cref="ReplicatedMap{T}.MayHaveChanged"/>
    public bool MayHaveChanged(string key, TimeSpan within)
    {
        // A new member whose clock is ahead moves the time for stamps. Until they met it, the others stamped by their earlier clocks.
        long since = Math.Min(_map.TimeAt(Clock.Age), Clock.EarliestOfOthers) - within.Ticks;
        lock (_gate)
        {
            MapEntry? last = _map.Contents.Shared.Find(key, MapEntry.HashKey(key));
            return (last?.Stamp.Time ?? _map.History.Forgotten) >= since;
        }
    }

    /// <summary>Returns the keys that were lately removed by a call, as far as this copy remembers.</summary>
    public string[] FindRemoved(TimeSpan within)
    {
        long since = _map.TimeAt(Clock.Age) - within.Ticks;
        lock (_gate)
        {
            return [.. _map.Contents.Shared.All.Where(entry => entry.IsRemoval && entry.Stamp.Time >= since).Select(entry => entry.Key)];
        }
    }
}
