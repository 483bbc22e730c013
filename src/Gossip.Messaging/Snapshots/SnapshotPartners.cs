using Gossip.Messaging.Links;
using Gossip.Messaging.Majority;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// The other instances that have a map, and what follows for saving from what they say. Guarded by <see cref="Maps.MapReplica"/>.
/// </summary>
internal sealed class SnapshotPartners
{
    public List<SnapshotPartner> All { get; } = [];

    /// <summary>
    /// Whether one serves, and is not stopping. One that does not save says nothing, and counts until it accepts no more writes.
    /// </summary>
    public bool HaveSuccessor =>
        All.Exists(other => other is { MayWrite: true, Said.Stage: SnapshotStage.Unknown or SnapshotStage.Running });

    /// <summary>Whether one has looked into the folder, and serves.</summary>
    public bool HaveWitness => All.Exists(other => other is { Serves: true, Said.Stage: SnapshotStage.Running });

    public SnapshotPartner Find(Peer peer)
    {
        if (FindKnown(peer) is { } known)
        {
            return known;
        }

        All.Add(new SnapshotPartner(peer));
        return All[^1];
    }

    private SnapshotPartner? FindKnown(Peer peer)
    {
        foreach (SnapshotPartner other in All)
        {
            if (other.Peer == peer)
            {
                return other;
            }
        }

        return null;
    }

    /// <summary>Returns the linked instances that are worth waiting for, if they load.</summary>
    /// <param name="self">This instance.</param>
    /// <param name="now">The time.</param>
    /// <param name="currentSince">Before that, the others may have had no quorum either.</param>
    public OtherLoader[] FindLoaders(ulong self, long now, long currentSince) =>
    [
        .. from other in All
           let silence = now - Math.Max(other.LoadAdvanced, currentSince)
           where other.Peer.Connection is not null && silence < Contact.Patience
           select new OtherLoader(other.Said.Load, HasLowerId: other.Peer.Instance < self, silence),
    ];

    /// <summary>Takes from a verdict which of them serve.</summary>
    public void Follow(Verdict verdict, long age)
    {
        foreach (SnapshotPartner other in All)
        {
            other.Serves = false;
            other.Supports = false;
        }

        foreach (Seat seat in verdict.Seats)
        {
            if (seat is { IsVoting: true, IsAwaited: true, Peer.Connection: not null })
            {
                SnapshotPartner other = Find(seat.Peer);
                other.Serves = true;
                other.LastServed = age;
                other.PassedBy = null;
            }

            if (FindKnown(seat.Peer) is { } known)
            {
                known.IsExcused = seat.IsExcused;
                known.Supports = seat.Supports;
            }
        }
    }

    /// <summary>
    /// Returns whether a journal is confirmed by the rule for writes. A lease alone would not do: its giver may be cut off, and go on.
    /// </summary>
    public bool Heed(ulong journal, Verdict verdict) => verdict.Confirms(Array.ConvertAll(verdict.Seats, seat =>
        FindKnown(seat.Peer)?.Said is { Stage: not SnapshotStage.Unknown } said
            ? said.Heeded == journal
            : seat.IsAwaited));

    /// <summary>Returns whether an instance writes the snapshot: it has the lowest id in its folder, and no other has begun.</summary>
    /// <param name="self">The instance.</param>
    /// <param name="waitsForAll">Whether those that are stopping get more time to open a journal.</param>
    public bool GiveTurn(ulong self, bool waitsForAll) => !All.Exists(other => other.Serves && other.Place switch
    {
        JournalPlace.None => waitsForAll && other.Said.Stage == SnapshotStage.Stopping,
        JournalPlace.Here => other.Peer.Instance < self || other.Said.Group is not [],
        _ => false,
    });
}
