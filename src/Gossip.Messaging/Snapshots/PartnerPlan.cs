using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// Plans the looks for the files that other instances have named. After a failure, the next round tries again. Guarded by
/// <see cref="MapReplica"/>.
/// </summary>
internal sealed class PartnerPlan(SnapshotState state)
{
    /// <summary>Without a registry, the instances find out whether they share their folder: see <see cref="FolderSharing"/>.</summary>
    public IEnumerable<FolderWork> CompareFolders()
    {
        if (state.HasRegistry)
        {
            yield break;
        }

        bool otherSaves = state.Others.Exists(other => other.Said.Stage != SnapshotStage.Unknown);
        if (otherSaves && state.Folder == 0)
        {
            var name = new FolderWork.NameFolder();
            yield return name;
            if (name.Failure is not null)
            {
                yield break;
            }

            state.NameFolder(name.Id);
        }

        foreach (SnapshotPartner other in state.Others.FindAll(other => other is { IsFolderCompared: false, Said.Folder: not 0 }))
        {
            var compare = new FolderWork.CompareFolder(other.Said.Folder);
            yield return compare;
            if (compare.Failure is not null)
            {
                yield break;
            }

            other.IsFolderCompared = true;
        }
    }

    /// <summary>Finds the journals that are not known to be deleted, and deletes those that are in the way.</summary>
    public IEnumerable<FolderWork> FindJournals()
    {
        List<(SnapshotPartner, FolderWork.FindJournal)> looks = state.Others.FindAll(other => other.Place != JournalPlace.None)
            .ConvertAll(other => (other, new FolderWork.FindJournal(other.Said.Journal, WasHere: other.Place == JournalPlace.Here)));
        foreach ((SnapshotPartner other, FolderWork.FindJournal find) in looks)
        {
            yield return find;
            if (find.Failure is not null)
            {
                yield break;
            }

            other.Found(find.Id, find.IsSeen, find.IsNamed);
            state.Settle();
            if (find.IsSeen && state.IsInTheWay(other))
            {
                var delete = new FolderWork.DeleteJournal(find.Id);
                yield return delete;
                if (delete.Failure is not null)
                {
                    yield break;
                }

                other.Found(find.Id, isSeen: false, isNamed: false);
            }
        }
    }
}
