namespace Gossip.Messaging.Entries;

/// <summary>The latest version and the latest renewal of each key that has changed.</summary>
internal sealed class MapChanges : Dictionary<(string Key, MapOffer Kind), MapEntry>
{
    public IEnumerable<MapEntry> Versions => this.Where(change => change.Key.Kind == MapOffer.Shared).Select(change => change.Value);

    public IEnumerable<MapEntry> Renewals => this.Where(change => change.Key.Kind == MapOffer.Renewal).Select(change => change.Value);

    /// <summary>Returns the renewal that extends a version, if there is one.</summary>
    public MapEntry? RenewalOf(MapEntry entry) =>
        TryGetValue((entry.Key, MapOffer.Renewal), out MapEntry? renewal) && entry.Stamp == renewal.Stamp && renewal.Replaces(entry)
            ? renewal
            : null;

    /// <summary>Adds a version or a renewal, unless a later one is here.</summary>
    public void Merge(MapEntry entry, MapOffer kind)
    {
        if (!TryGetValue((entry.Key, kind), out MapEntry? known) || entry.Replaces(known))
        {
            this[(entry.Key, kind)] = entry;
        }
    }
}
