using Gossip.Messaging.Maps;
using Gossip.Messaging.Ports;
using Gossip.Wire;

namespace Gossip.Messaging.Snapshots;

/// <summary>Reads a snapshot with its journals, and sets aside one that is damaged. Calls block.</summary>
internal sealed class SnapshotReader(MapReplica replica, SnapshotFolder folder, SnapshotLog log)
{
    public const string LacksMemory = "This process has too little memory to load the snapshot.";

    /// <exception cref="InsufficientMemoryException">The snapshot is too large for this process, or was a moment ago.</exception>
    public void Read(FolderWork.ReadSnapshot work)
    {
        if (!work.MayRead && folder.Disk.Exists(work.Path))
        {
            throw new InsufficientMemoryException(LacksMemory);
        }

        try
        {
            if (folder.Disk.Exists(work.Path))
            {
                using Stream file = folder.Disk.Open(work.Path, MapFileUse.Read);
                work.Result = Read(work, file);
            }
        }
        catch (FileNotFoundException)
        {
            work.Result = new SnapshotReading(folder.Disk.Exists(work.Path) ? ReadOutcome.Withdrawn : ReadOutcome.TakenOver);
        }
        catch (Exception exception) when (exception is WireException or InvalidDataException)
        {
            SetAsideDamaged(work.Path, exception.Message);
            work.Result = new SnapshotReading(ReadOutcome.Damaged);
        }
        catch (OutOfMemoryException exception)
        {
            work.Result = new SnapshotReading(ReadOutcome.TooLarge);
            throw new InsufficientMemoryException(LacksMemory, exception);
        }
    }

    public void SetAside(FolderWork.SetAside work)
    {
        foreach (string path in folder.Sources.Where(folder.Disk.Exists))
        {
            SetAside(path, work.Reason, mayNeedKey: false);
            work.HasMoved = true;
        }
    }

    private SnapshotReading Read(FolderWork.ReadSnapshot work, Stream file)
    {
        ulong[] group = SnapshotFolder.ReadGroup(file);
        var version = new SnapshotVersion(folder.Disk.GetWriteTime(file), file.Length, replica.Discards);
        bool hasJournals = group is not [];
        long epoch = hasJournals && work.Facts.UsesEpochs ? group.Max(id => Journal.EpochOf(folder.Disk, folder.JournalOf(id))) : 0;
        SnapshotAge age = LoadRule.Judge(work.Facts, hasJournals, epoch);
        if (age != SnapshotAge.Current)
        {
            return new SnapshotReading(age == SnapshotAge.Outdated ? ReadOutcome.Outdated : ReadOutcome.Unjudged);
        }

        // Journals grow for as long as their instances run, so they are read each time, and again after a long snapshot.
        var content = new SnapshotContent(replica, folder);
        content.ReadJournals(group);
        if (work.Loaded != version)
        {
            content.ReadSnapshot(file, folder.FormatOf(work.Path, group));
            content.ReadJournals(group);
        }

        return new SnapshotReading(ReadOutcome.Read) { Content = content, Version = version, Group = group, Epoch = epoch };
    }

    private void SetAsideDamaged(string path, string reason)
    {
        try
        {
            SetAside(path, reason, mayNeedKey: replica.Options.FileKeyring is not null);
        }
        catch (FileNotFoundException)
        {
            return; // an instance that shares the folder has just done that, and has logged it
        }
    }

    private void SetAside(string path, string reason, bool mayNeedKey)
    {
        const string Fix = "To use it, stop all instances, give the file its former name, and start them with more memory.";
        string moved = reason == LacksMemory
            ? MapFile.SetAside(folder.Disk, path, $"{reason} {Fix}", isEncrypted: false, ending: "unread")
            : MapFile.SetAside(folder.Disk, path, reason, mayNeedKey);
        log.Maps.FileNotRead(replica.Name, moved);
    }
}

/// <summary>What the attempt to read a snapshot has found. The properties are set only if it was <see cref="ReadOutcome.Read"/>.</summary>
internal sealed record SnapshotReading(ReadOutcome Outcome)
{
    public SnapshotContent? Content { get; init; }

    public SnapshotVersion Version { get; init; }

    /// <summary>The journals that it names.</summary>
    public ulong[] Group { get; init; } = [];

    public bool HasJournals => Group is not [];

    /// <summary>The highest epoch of its journals; 0 if they have none, or if epochs are not used.</summary>
    public long Epoch { get; init; }
}

/// <summary>Tells whether a copy of the map has loaded this very snapshot before.</summary>
/// <param name="Written">The time of the file.</param>
/// <param name="Length">Its length.</param>
/// <param name="Copy">The <see cref="MapReplica.Discards"/>.</param>
internal readonly record struct SnapshotVersion(DateTime Written, long Length, int Copy);

internal enum ReadOutcome
{
    Missing,

    /// <summary>Another instance has just deleted it.</summary>
    TakenOver,

    /// <summary>It lacks a journal.</summary>
    Withdrawn,

    /// <summary>It was set aside, and that is logged.</summary>
    Damaged,

    TooLarge,

    /// <summary>It is not known yet whether instances have served since.</summary>
    Unjudged,

    Outdated,
    Read,
}
