using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Snapshots;

/// <summary>The files that other instances have named, and what this one has found of them. Each call takes the lock.</summary>
internal sealed class PartnerFiles(SnapshotState state, KeptMap map)
{
    /// <summary>Lists the journals that are not known to be deleted.</summary>
    public List<(SnapshotPartner Other, ulong Id, JournalPlace Place)> ListJournals()
    {
        lock (map.Gate)
        {
            return [.. from other in state.Others where other.Place != JournalPlace.None select (other, other.Said.Journal, other.Place)];
        }
    }

    /// <inheritdoc cref="SnapshotPartner.Found"/>
    public void FoundJournal(SnapshotPartner other, ulong journal, bool isSeen, bool isNamed)
    {
        lock (map.Gate)
        {
            other.Found(journal, isSeen, isNamed);
            map.Pump();
        }
    }

    /// <inheritdoc cref="SnapshotState.IsInTheWay"/>
    public bool IsInTheWay(SnapshotPartner other)
    {
        lock (map.Gate)
        {
            return state.IsInTheWay(other);
        }
    }

    /// <summary>Returns whether another instance saves too, and this one has not named its folder yet.</summary>
    public bool MustNameFolder()
    {
        lock (map.Gate)
        {
            return state.Folder == 0 && state.Others.Exists(other => other.Said.Stage != SnapshotStage.Unknown);
        }
    }

    public void NameFolder(ulong id)
    {
        lock (map.Gate)
        {
            state.NameFolder(id);
            map.Pump();
        }
    }

    /// <summary>Lists the folders that this instance has yet to compare with its own.</summary>
    public List<(SnapshotPartner Other, ulong Id)> ListFolders()
    {
        lock (map.Gate)
        {
            return state.Others.FindAll(other => other is { IsFolderCompared: false, Said.Folder: not 0 })
                .ConvertAll(other => (other, other.Said.Folder));
        }
    }

    public void ComparedFolder(SnapshotPartner other)
    {
        lock (map.Gate)
        {
            other.IsFolderCompared = true;
            map.Pump();
        }
    }
}
