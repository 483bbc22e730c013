namespace Gossip.Messaging.Maps;

/// <summary>What saving and loading need of a map.</summary>
internal sealed partial class MapReplica
{
    /// <summary>Whether all instances save it together, in a snapshot with journals.</summary>
    public bool IsSavedTogether => Options is { ConfirmWrites: true, SaveOnlyAtStop: true, File: not null };

    /// <summary>Returns what a file keeps.</summary>
    public MapImage Save() => Read(() => new MapImage(_map.History.Forgotten, _map.Contents.Shared.Hash, [.. _map.Contents.Shared.All]));

    /// <summary>Returns this copy's own version of an entry, unless it is older. Can be called from any thread.</summary>
    public MapEntry? FindSameOrLater(MapEntry entry) =>
        _map.Contents.Shared.Find(entry.Key, entry.KeyHash) is { } own && !entry.Replaces(own) ? own : null;

    /// <summary>Takes over what a file and its journals have kept. The later version of each key wins, even if it has expired since.</summary>
    public void Load(MapImage? image, MapChanges changes)
    {
        lock (_gate)
        {
            SharedEntries shared = _map.Contents.Shared;
            foreach (MapEntry entry in changes.Where(change => change.Key.Kind == MapOffer.Shared).Select(change => change.Value))
            {
                _entries.Load(entry);
            }

            if (image is not null)
            {
                if (Options.SaveOnlyAtStop)
                {
                    _map.History.Coverage.LoadedSnapshot(image.Forgotten);
                }

                // A new write must be later than the removals that are forgotten, even if the clock was ahead then.
                _map.Follow(image.Forgotten);
                _map.History.Load(image with { Forgotten = Math.Max(image.Forgotten, _map.History.Forgotten) }, _map.Now);
                foreach (MapEntry entry in image.Entries.Where(
                    entry => !HasExpired(entry) || changes.ContainsKey((entry.Key, MapOffer.Renewal)) || shared.Find(entry.Key, entry.KeyHash) is not null))
                {
                    _entries.Load(entry);
                }
            }

            foreach (MapEntry renewal in changes.Where(change => change.Key.Kind == MapOffer.Renewal).Select(change => change.Value))
            {
                if (shared.Find(renewal.Key, renewal.KeyHash) is ExpiringEntry { IsRemoval: false } entry && entry.Stamp == renewal.Stamp && renewal.Replaces(entry))
                {
                    entry.Extend(renewal.Deadline);
                    shared.Renew(entry, renewal.Renewed);
                }
            }

            _lifetimes.Evict();
            _clocks.FileWasRead();
            _links.Pump(flushes: false);
        }
    }
}
