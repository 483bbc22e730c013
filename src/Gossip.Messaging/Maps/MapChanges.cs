namespace Gossip.Messaging.Maps;

/// <summary>The latest version and the latest renewal of each key that has changed.</summary>
internal sealed class MapChanges : Dictionary<(string Key, MapOffer Kind), MapEntry>
{
    /// <summary>Adds a version or a renewal, unless a later one is here.</summary>
    public void Merge(MapEntry entry, MapOffer kind)
    {
        if (!TryGetValue((entry.Key, kind), out MapEntry? known) || entry.Replaces(known))
        {
            this[(entry.Key, kind)] = entry;
        }
    }
}
