namespace Gossip.Messaging.Snapshots;

/// <summary>
/// Watches the files of a snapshot that is under way: whether its own are still there, and where the journals of the others are. A network
/// share may show a new file late, so a file counts as deleted only if it has been seen before. Calls block, and come one at a time.
/// </summary>
internal sealed class SnapshotFiles(SnapshotSteps steps, PartnerFiles partners, SnapshotFolder folder)
{
    /// <summary>The paths that have been seen since this instance opened its journal.</summary>
    private readonly HashSet<string> _seen = [];

    private bool _isSpoilt;

    /// <summary>Finds the journals that the others have named, and deletes those that are in the way.</summary>
    public void FindJournalsOfOthers()
    {
        foreach ((SnapshotPartner other, ulong id, JournalPlace place) in partners.ListJournals())
        {
            bool isSeen = folder.HasAll(id);
            bool isNamed = !isSeen && folder.GroupOf(folder.Snapshot).Contains(id);
            if (!isSeen && place == JournalPlace.Here)
            {
                folder.Flush(); // writes will no longer wait for it, and the instance that deleted it may not have got this far
            }

            partners.FoundJournal(other, id, isSeen, isNamed);
            if (isSeen && partners.IsInTheWay(other))
            {
                folder.DeleteJournal(id);
                partners.FoundJournal(other, id, isSeen: false, isNamed: false);
            }
        }
    }

    /// <summary>This instance has created a journal.</summary>
    public void Opened(ulong journal)
    {
        _isSpoilt = false;
        _seen.Clear();
        _seen.Add(folder.JournalOf(journal));
    }

    /// <summary>It is unknown whether this instance's snapshot is in its place.</summary>
    public void Spoil() => _isSpoilt = true;

    /// <summary>
    /// Returns whether the snapshot that needs this instance's journal can no longer be loaded, or will never be complete.
    /// </summary>
    public bool IsBroken(ulong journal)
    {
        SnapshotProgress save = steps.GetProgress();
        ulong[] group = save.Group;
        bool isSaved = save.Phase == SnapshotPhase.Saved;
        if (_isSpoilt || save.HasLostMember || group.Append(journal).Distinct().Select(folder.JournalOf).Any(IsDeleted))
        {
            return true;
        }

        if (!isSaved && !save.HasLostWriter)
        {
            return false;
        }

        ulong[] placed = folder.GroupOf(folder.Snapshot);
        if (placed.SequenceEqual(group))
        {
            if (!isSaved)
            {
                folder.Flush(); // in place of its writer
            }

            _seen.Add(folder.Snapshot);
            steps.Placed(group);
            return false;
        }

        return save.HasLostWriter || placed is not [] || IsDeleted(folder.Snapshot);
    }

    private bool IsDeleted(string path)
    {
        if (!folder.Disk.Exists(path))
        {
            return _seen.Contains(path);
        }

        _seen.Add(path);
        return false;
    }
}
