using Gossip.Wire;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Every change of the entries of a map: the writes of this member, which go straight to all others, and the entries that arrive. The later stamp
/// wins. Guarded by <see cref="MapReplica"/>.
/// </summary>
internal sealed class MapEntries(MapState map, MapLinks links)
{
    /// <summary>How long a member that had no room for an entry leaves out comparisons, which would send the entry again. In ticks.</summary>
    private const long FullPause = TimeSpan.TicksPerMinute;

    private readonly MapContents _contents = map.Contents;
    private long _fullUntil;

    /// <summary>Whether an entry was recently dropped for lack of room.</summary>
    public bool IsFull => map.Clock.Now < _fullUntil;

    /// <exception cref="InvalidOperationException">The map is full.</exception>
    public void Set(string key, byte[] value, bool isOwned)
    {
        MapEntry? shared = _contents.Shared.Find(key, MapEntry.HashKey(key));
        long latest = Math.Max(shared?.Stamp.Time ?? 0, _contents.Visible.GetValueOrDefault(key)?.Stamp.Time ?? 0);
        var entry = new MapEntry(key, Stamp.After(latest, map.Clock.Now, map.Self), value);
        if (!_contents.HasRoomFor(entry, isOwned ? _contents.FindOwned(map.Self, key) : shared))
        {
            throw new InvalidOperationException(
                $"The map '{map.Name}' is full: it holds at most {map.Options.MaximumEntries:N0} entries and {map.Options.MaximumBytes:N0} bytes (ReplicatedMapOptions).");
        }

        Write(entry, isOwned);
        if (!isOwned)
        {
            RemoveOwn(key);
        }
    }

    /// <returns>Whether this member owned an entry with this key.</returns>
    public bool RemoveOwn(string key)
    {
        bool wasOwned = _contents.RemoveOwned(map.Self, key);
        if (wasOwned)
        {
            links.Offer(key, isOwned: true);
        }

        return wasOwned;
    }

    /// <param name="key">The key.</param>
    /// <param name="keepsOwnWrite">Whether an entry stays that this member has written.</param>
    /// <returns>Whether there was a shared entry to remove.</returns>
    public bool RemoveShared(string key, bool keepsOwnWrite)
    {
        if (_contents.Shared.Find(key, MapEntry.HashKey(key)) is not { IsRemoval: false } shared || (keepsOwnWrite && shared.Stamp.Writer == map.Self))
        {
            return false;
        }

        Write(new MapEntry(key, Stamp.After(shared.Stamp.Time, map.Clock.Now, map.Self), value: null), isOwned: false);
        return true;
    }

    /// <summary>Stores a version that this member has made, and tells all others.</summary>
    public void Write(MapEntry entry, bool isOwned)
    {
        Put(entry, isOwned);
        links.Offer(entry.Key, isOwned);
    }

    /// <summary>Takes the entries of a batch.</summary>
    /// <returns><see langword="false"/> if an entry was dropped.</returns>
    public bool Accept(MapLink link, ref MapReader batch)
    {
        bool hasAccepted = true;
        while (!batch.IsAtEnd)
        {
            if (Accept(link.Connection.Instance, batch.ReadEntry(out bool isOwned), isOwned) is { } refusal)
            {
                hasAccepted = false;
                map.Diagnostics.EntryRefused(map.Name, link.Connection.Member.Name, refusal);
            }
        }

        return hasAccepted;
    }

    private MapRefusal? Accept(ulong sender, MapEntry entry, bool isOwned)
    {
        if (isOwned && entry.Stamp.Writer != sender)
        {
            throw new WireException("A member sent an entry of a map that belongs to another member.");
        }

        if (isOwned && entry.IsRemoval)
        {
            _contents.RemoveOwned(sender, entry.Key);
            return null;
        }

        MapEntry? present = isOwned ? _contents.FindOwned(sender, entry.Key) : _contents.Shared.Find(entry.Key, entry.KeyHash);
        if (!isOwned && (present is null ? map.History.HasForgotten(entry) : entry.Stamp.CompareTo(present.Stamp) <= 0))
        {
            return null;
        }

        if (entry.Stamp.Time > map.Clock.Now + MapClock.MaximumLead)
        {
            return MapRefusal.TooFarAhead;
        }

        if (!_contents.HasRoomFor(entry, present))
        {
            _fullUntil = map.Clock.Now + FullPause;
            return MapRefusal.Full;
        }

        Put(entry, isOwned);
        return null;
    }

    private void Put(MapEntry entry, bool isOwned)
    {
        entry.Arrival = map.Clock.Age;
        if (isOwned)
        {
            _contents.PutOwned(entry);
        }
        else
        {
            _contents.PutShared(entry);
        }
    }
}
