using Gossip.Messaging.Entries;
using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Snapshots;

/// <summary>What a journal lacks.</summary>
/// <param name="Changes">The changes of the map.</param>
/// <param name="Epoch">The epoch that the journal has with them.</param>
/// <param name="Offers">The <see cref="MapContents.Offers"/> up to which it then has this instance's writes.</param>
/// <param name="Askers">The same for the writes of each other instance.</param>
internal sealed record JournalBatch(MapChanges Changes, long Epoch, long Offers, List<(SnapshotPartner Other, long Asked)> Askers)
{
    /// <summary>Whether the file stays as it is.</summary>
    public bool IsEmpty { get; init; }
}
