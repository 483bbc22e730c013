using Gossip.Messaging.Entries;
using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// The changes of a map that are to be appended to this instance's journal in one step, with the sequence numbers of the writes that are
/// durable once that has succeeded.
/// </summary>
/// <param name="Changes">The changes of the map.</param>
/// <param name="Epoch">The epoch that the journal has with them.</param>
/// <param name="Sequence">
/// The sequence number (<see cref="MapContents.Offers"/>) up to which the journal then has this instance's writes.
/// </param>
/// <param name="PeerRequests">For each peer, the sequence number up to which the journal then has that peer's writes.</param>
internal sealed record JournalBatch(
    JournalChanges Changes, long Epoch, long Sequence, List<(SnapshotPeer Peer, long RequestedUpTo)> PeerRequests)
{
    /// <summary>Whether the batch has no changes and no new epoch, so that nothing has to be written to the journal file.</summary>
    public bool IsEmpty { get; init; }
}
