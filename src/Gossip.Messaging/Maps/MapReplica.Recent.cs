using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Maps;

/// <content>What has happened to a key lately.</content>
internal sealed partial class MapReplica
{
    /// <summary>
    /// Returns whether a shared entry was written or removed within the given time, going by its timestamp in this copy. Also returns
    /// <see langword="true"/> if differing clocks or dropped tombstones leave that open.
    /// </summary>
    /// <param name="key">The key.</param>
    /// <param name="within">Says how far to look back. It is called after the clocks are read, so a pause only looks further back.</param>
    public bool MayHaveChanged(string key, Func<TimeSpan> within)
    {
        lock (_gate)
        {
            // A new member whose clock is ahead moves the time for stamps. Until they met it, the others stamped by earlier clocks.
            long age = Clock.Age;
            long now = Math.Min(_map.TimeAt(age), Clock.EarliestOfOthers);
            long back = within().Ticks;
            long beforeLinks = _links.All.Min(link => link.ClockBefore.EarliestAt(age - back)) ?? long.MaxValue;
            long since = Math.Min(now - back, beforeLinks);
            MapEntry? last = _map.Contents.Shared.Find(key, MapEntry.HashKey(key));
            return (last?.Stamp.Time ?? _map.History.Forgotten) >= since;
        }
    }

    /// <summary>
    /// Returns whether the latest version of a key was written by this process, or by the currently connected process of one of the named
    /// members. A write from before such a member's restart does not count.
    /// </summary>
    public bool IsFromSelfOr(string key, IReadOnlySet<string> members)
    {
        lock (_gate)
        {
            ulong? writer = _map.Contents.Shared.Find(key, MapEntry.HashKey(key))?.Stamp.Writer;
            return writer == Self
                || Array.Exists(_links.All, link => link.Connection.Instance == writer && members.Contains(link.Connection.Member.Name));
        }
    }

    /// <summary>
    /// Returns the keys that were explicitly removed within the given time, and whose tombstones this copy still has. Expired and evicted
    /// entries are not included.
    /// </summary>
    public string[] FindRemoved(TimeSpan within)
    {
        long since = _map.TimeAt(Clock.Age) - within.Ticks;
        lock (_gate)
        {
            return [.. _map.Contents.Shared.RemovalsFromNewest.TakeWhile(entry => entry.Stamp.Time >= since).Select(entry => entry.Key)];
        }
    }
}
