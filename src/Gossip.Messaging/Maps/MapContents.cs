using System.Collections.Concurrent;

namespace Gossip.Messaging.Maps;

/// <summary>
/// The content of a map on one member: the shared entries, and the owned ones of each linked member. A reader sees the latest version of a key,
/// whichever member owns it. Without I/O and clock. Everything but <see cref="Visible"/> is for one thread at a time.
/// </summary>
internal sealed class MapContents(ReplicatedMapOptions options)
{
    private readonly Dictionary<ulong, Dictionary<string, MapEntry>> _owned = [];
    private readonly List<MapSubscription> _subscriptions = [];
    private long _bytes;
    private int _ownedCount;

    public SharedEntries Shared { get; } = new();

    /// <summary>What readers see. Can be read from any thread.</summary>
    public ConcurrentDictionary<string, MapEntry> Visible { get; } = new(StringComparer.Ordinal);

    /// <summary>The number of entries that exist, shared and owned.</summary>
    public int Count => Shared.Count + _ownedCount;

    /// <summary>The latest time of any stamp since it was last looked for.</summary>
    public long LatestTime { get; private set; }

    public IReadOnlyCollection<MapEntry> OwnedBy(ulong owner) => _owned.TryGetValue(owner, out Dictionary<string, MapEntry>? entries) ? entries.Values : [];

    /// <summary>The hash of the entries that a member owns.</summary>
    public ulong HashOwnedBy(ulong owner) => OwnedBy(owner).Aggregate(0UL, (hash, entry) => hash ^ entry.Hash());

    public MapEntry? FindOwned(ulong owner, string key) => _owned.GetValueOrDefault(owner)?.GetValueOrDefault(key);

    /// <summary>Returns whether a version fits into the limits, in place of the one that it replaces.</summary>
    public bool HasRoomFor(MapEntry entry, MapEntry? replaced) =>
        entry.IsRemoval
        || (Count + (replaced is { IsRemoval: false } ? 0 : 1) <= options.MaximumEntries
            && _bytes + entry.Size - (replaced?.Size ?? 0) <= options.MaximumBytes);

    /// <summary>Adds a shared entry, or a removal.</summary>
    public void PutShared(MapEntry entry)
    {
        _bytes += entry.Size - (Shared.Find(entry.Key, entry.KeyHash)?.Size ?? 0);
        Shared.Put(entry);
        LatestTime = Math.Max(LatestTime, entry.Stamp.Time);
        Show(entry.Key, entry.KeyHash);
    }

    /// <summary>Adds an entry that belongs to its writer.</summary>
    public void PutOwned(MapEntry entry)
    {
        RemoveOwned(entry.Stamp.Writer, entry.Key, show: false);
        if (!_owned.TryGetValue(entry.Stamp.Writer, out Dictionary<string, MapEntry>? entries))
        {
            _owned.Add(entry.Stamp.Writer, entries = new(StringComparer.Ordinal));
        }

        entries.Add(entry.Key, entry);
        _bytes += entry.Size;
        _ownedCount++;
        LatestTime = Math.Max(LatestTime, entry.Stamp.Time);
        Show(entry.Key, entry.KeyHash);
    }

    /// <returns>Whether the member owned an entry with this key.</returns>
    public bool RemoveOwned(ulong owner, string key, bool show = true)
    {
        if (_owned.GetValueOrDefault(owner) is not { } entries || !entries.Remove(key, out MapEntry? entry))
        {
            return false;
        }

        _bytes -= entry.Size;
        _ownedCount--;
        if (entries.Count == 0)
        {
            _owned.Remove(owner);
        }

        if (show)
        {
            Show(key, entry.KeyHash);
        }

        return true;
    }

    /// <summary>Removes all entries of a member that is no longer linked.</summary>
    public void RemoveOwner(ulong owner)
    {
        foreach (MapEntry entry in OwnedBy(owner).ToArray())
        {
            RemoveOwned(owner, entry.Key);
        }
    }

    /// <summary>Looks for the latest stamp, after stamps were taken back.</summary>
    public void FindLatestTime() =>
        LatestTime = Shared.All.Concat(_owned.Values.SelectMany(entries => entries.Values)).Select(entry => entry.Stamp.Time).DefaultIfEmpty().Max();

    public void Subscribe(MapSubscription subscription)
    {
        foreach (MapEntry entry in Visible.Values)
        {
            subscription.Offer(entry.Key, entry);
        }

        _subscriptions.Add(subscription);
    }

    public void Unsubscribe(MapSubscription subscription) => _subscriptions.Remove(subscription);

    /// <summary>Ends all subscriptions once they have been read to their end.</summary>
    public void Complete()
    {
        foreach (MapSubscription subscription in _subscriptions)
        {
            subscription.Complete();
        }

        _subscriptions.Clear();
    }

    private void Show(string key, ulong keyHash)
    {
        MapEntry? latest = Shared.Find(key, keyHash) is { IsRemoval: false } shared ? shared : null;
        foreach (Dictionary<string, MapEntry> entries in _owned.Values)
        {
            if (entries.TryGetValue(key, out MapEntry? owned) && (latest is null || owned.Stamp.CompareTo(latest.Stamp) > 0))
            {
                latest = owned;
            }
        }

        if (latest is null)
        {
            Visible.TryRemove(key, out _);
        }
        else
        {
            Visible[key] = latest;
        }

        foreach (MapSubscription subscription in _subscriptions)
        {
            subscription.Offer(key, latest);
        }
    }
}
