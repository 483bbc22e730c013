using Gossip.Messaging.Entries;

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

    /// <summary>Takes over what the file of this member has kept.</summary>
    public void Load(MapImage image)
    {
        lock (_gate)
        {
            LoadPart(image.Entries, []);
            EndLoad(image.Forgotten, writes: [], []);
        }
    }

    /// <summary>
    /// Shows the entries of a snapshot to the readers that accept old values, until the map is served. They are no part of this copy, so
    /// they are neither sent nor saved.
    /// </summary>
    public void Preview(IEnumerable<MapEntry> entries, MapChanges journals)
    {
        _map.AssertLocked();
        foreach (MapEntry entry in entries)
        {
            if (entry is ExpiringEntry { IsRemoval: false } expiring && journals.RenewalOf(entry) is { } renewal)
            {
                expiring.Extend(renewal.Deadline);
            }

            _map.Contents.Preview(entry);
        }
    }

    /// <summary>Takes over some entries of a file. The later version of each key wins, even if it has expired since.</summary>
    public void LoadPart(IEnumerable<MapEntry> entries, MapChanges journals)
    {
        _map.AssertLocked();
        _map.History.Load(forgotten: 0, _map.Now);
        foreach (MapEntry entry in entries)
        {
            if (!HasExpired(entry) || IsInJournals(entry.Key) || _map.Contents.Shared.Find(entry.Key, entry.KeyHash) is not null)
            {
                _entries.Load(entry);
                Renew(entry, journals);
            }
        }

        bool IsInJournals(string key) => journals.ContainsKey((key, MapOffer.Shared)) || journals.ContainsKey((key, MapOffer.Renewal));
    }

    /// <summary>Only now does this copy claim the writes of the file. Earlier, it would take those that it lacks for removed.</summary>
    /// <param name="forgotten">The <see cref="MapImage.Forgotten"/>.</param>
    /// <param name="writes">The latest write of each writer, if the file has all their earlier ones.</param>
    /// <param name="journals">What the journals have.</param>
    public void EndLoad(long forgotten, IEnumerable<Stamp> writes, MapChanges journals)
    {
        _map.AssertLocked();
        foreach (MapEntry renewal in journals.Renewals)
        {
            Renew(renewal, journals);
        }

        foreach (Stamp stamp in writes)
        {
            _map.History.Coverage.Loaded(stamp);
        }

        if (Options.SaveOnlyAtStop)
        {
            _map.History.Coverage.LoadedSnapshot(forgotten);
        }

        // A new write must be later than the removals that are forgotten, even if the clock was ahead then.
        _map.Follow(forgotten);
        _map.History.Load(forgotten, _map.Now);
        _lifetimes.Evict();
        _clocks.FileWasRead();
        _links.Pump(flushes: false);
    }

    private void Renew(MapEntry loaded, MapChanges journals)
    {
        SharedEntries shared = _map.Contents.Shared;
        if (shared.Find(loaded.Key, loaded.KeyHash) is ExpiringEntry { IsRemoval: false } entry && journals.RenewalOf(entry) is { } renewal)
        {
            _map.Contents.Extend(entry, renewal.Deadline);
            shared.Renew(entry, renewal.Renewed);
            _links.Offer(entry.Key, MapOffer.Shared);
        }
    }
}
