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

    /// <summary>Returns whether the last change of a key is from this process, or from the linked one of one of these members.</summary>
    public bool IsFromSelfOr(string key, IReadOnlySet<string> members)
    {
        lock (_gate)
        {
            ulong? writer = _map.Contents.Shared.Find(key, MapEntry.HashKey(key))?.Stamp.Writer;
            return writer == Self
                || Array.Exists(_links.All, link => link.Connection.Instance == writer && members.Contains(link.Connection.Member.Name));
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
