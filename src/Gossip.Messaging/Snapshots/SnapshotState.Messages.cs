using Gossip.Messaging.ConfirmedWrites;
using Gossip.Messaging.Entries;
using Gossip.Messaging.Links;
using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Snapshots;

/// <content>What the instances tell each other of their snapshots.</content>
internal sealed partial class SnapshotState
{
    /// <inheritdoc />
    public void Receive(Peer peer, MapMessage type, ref MapReader reader)
    {
        if (type == MapMessage.Saving)
        {
            Hear(peer, SnapshotStatus.Read(ref reader));
        }
        else
        {
            _others.Find(peer).IsClosed = true;
            Due.Set();
        }
    }

    private void Hear(Peer peer, SnapshotStatus status)
    {
        SnapshotPartner other = _others.Find(peer);
        if (Stage != SnapshotStage.Closed)
        {
            Epochs.Hear(status.Epoch); // the others rely on this instance's snapshot to have the epoch that it tells
        }

        HearOfLoad(other, status.Load);
        other.Hear(status, earlierWrites: () => _confirmations.Await()?.Task);
        _rule.Began(status.Group);
        if (status.IsSaved)
        {
            _rule.Placed(status.Group);
        }

        bool isQuiet = IsRunning && !MustLook;
        bool hasFileToFind = status.Journal != 0 || !other.IsFolderCompared;
        if (!isQuiet || hasFileToFind)
        {
            Due.Set();
        }
    }

    private void HearOfLoad(SnapshotPartner other, LoadStatus load)
    {
        if (load != other.Said.Load)
        {
            other.LoadAdvanced = _map.Clock.Age;
        }

        if (load.State > _furthestHeard)
        {
            _furthestHeard = load.State;
        }

        // Only a comparison brings the loader's coverage, which stands in for the removals that its snapshot had forgotten.
        if (IsUnderWay(other.Said.Load) && !IsUnderWay(load) && other.Peer.Connection is { } connection)
        {
            _links.Send(connection, MapMessage.Buckets);
        }

        static bool IsUnderWay(LoadStatus load) => load.State is LoadState.Merging or LoadState.Sending;
    }

    /// <summary>Sends each other instance this one's status, if that has changed.</summary>
    private void Tell()
    {
        _map.AssertLocked();
        SnapshotStage stage = Stage;
        if (Custody == CustodyState.Aside)
        {
            stage = SnapshotStage.Closed;
        }
        else if (IsRunning && HasToLook)
        {
            stage = SnapshotStage.Looking;
        }

        LoadStatus load = Load with { Pulse = Load.Snapshot == 0 ? 0 : _pulse };
        foreach (MapLink link in _links.All)
        {
            SnapshotPartner other = _others.Find(link.Connection.Peer);
            ulong heeded = other.EarlierWrites is { IsCompleted: false } ? 0 : other.Said.Journal;
            bool hasOwnSnapshot = other.Place != JournalPlace.None && !other.IsInGroupOf(_rule);
            long asked = hasOwnSnapshot && link.Dialogue.HasCompared ? Math.Min(link.Sent, _writes.Latest) : 0;
            bool isLoading = IsRunning ? MustLook : LoadsForOthers;
            var status = new SnapshotStatus(stage, Journal, Group, _rule.IsSaved, heeded, asked, other.Kept)
            {
                Epoch = Epochs.Own,
                Folder = Folder,
                Load = isLoading ? load : default,
            };
            if (other.Told != (link.Connection, status) && link.Connection.Abilities.HasFlag(Abilities.Saving))
            {
                other.Told = (link.Connection, status);
                link.Send(status.ToMessage(_map.Name));
            }
        }
    }
}
