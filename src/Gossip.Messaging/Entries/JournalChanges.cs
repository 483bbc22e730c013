namespace Gossip.Messaging.Entries;

/// <summary>
/// A set of changes to a map, as they are written to or read from a snapshot's journal. For each changed key, it holds only the latest
/// version (a value or a tombstone) and the latest renewal of its expiry.
/// </summary>
internal sealed class JournalChanges : Dictionary<(string Key, MapOffer Kind), MapEntry>
{
    public IEnumerable<MapEntry> Versions => this.Where(change => change.Key.Kind == MapOffer.Shared).Select(change => change.Value);

    public IEnumerable<MapEntry> Renewals => this.Where(change => change.Key.Kind == MapOffer.Renewal).Select(change => change.Value);

    /// <summary>
    /// Returns the renewal in this set that belongs to the same write as the given entry, and is newer than the entry's own;
    /// <see langword="null"/> if there is none.
    /// </summary>
    public MapEntry? RenewalOf(MapEntry entry) =>
        TryGetValue((entry.Key, MapOffer.Renewal), out MapEntry? renewal) && entry.Stamp == renewal.Stamp && renewal.Replaces(entry)
            ? renewal
            : null;

    /// <summary>
    /// Adds a version or a renewal of a key to the set, unless the set has the same or a newer one of that kind for the key.
    /// </summary>
    public void Merge(MapEntry entry, MapOffer kind)
    {
        if (!TryGetValue((entry.Key, kind), out MapEntry? known) || entry.Replaces(known))
        {
            this[(entry.Key, kind)] = entry;
        }
    }
}
