using Gossip.Messaging.Maps;
using Gossip.Messaging.Ports;
using Gossip.Wire;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// Takes over the snapshot that is in the folder: loads it if it is whole and current, and deletes it before the map is served, so that a
/// crash brings no old entries back. Says so if entries were lost. The <see cref="LoadRule"/> decides. Calls block, and come one at a time.
/// </summary>
internal sealed class SnapshotLoader(MapReplica replica, LoadSteps steps, SnapshotFolder folder, FolderSharing? sharing, SnapshotLog log)
{
    public const string RegistryFailed = $"The registry has failed. {Risk}";

    private const string Risk = "If the instances have separate folders, an old snapshot can undo removals, such as logouts.";
    private const string Outdated = "Other instances may have served since this snapshot was written, so it could undo their removals, such as logouts.";

    private const string LacksMemory = "This process has too little memory to load the snapshot.";

    private readonly LoadRule _rule = new();

    /// <summary>The time and the length of each snapshot that has been loaded, and which copy of the map has got it.</summary>
    private readonly Dictionary<string, (DateTime Written, long Length, int Copy)> _loaded = [];

    /// <summary>Whether the entries of the last run were loaded, or their loss is logged.</summary>
    private bool _isExplained;
    private volatile bool _hasFoundSave;
    private bool _wasWithdrawn;
    private bool _isOutdated;
    private long _loadedEpoch;

    /// <summary>Whether a power failure could still bring back a snapshot that this instance or another has deleted.</summary>
    private bool _mustFlush;
    private string? _failure;

    /// <summary>Whether the folder had a whole snapshot at the last look. Can be read from any thread.</summary>
    public bool HasFoundSave => _hasFoundSave;

    /// <summary>Loads what is whole, and leaves it in the folder.</summary>
    /// <returns>Whether the folder could be read.</returns>
    public bool TryLoad()
    {
        _isOutdated = false;
        _hasFoundSave = false;
        _failure = folder.Sources.Select(path => log.Try(() => Load(path))).Max(StringComparer.Ordinal);
        _rule.NoteRead(replica.Clock.Age, hasFailed: _failure is not null);
        return _failure is null;
    }

    /// <summary>Looks into the folder, for an instance that is current.</summary>
    public void Look()
    {
        long began = replica.Clock.Age;
        LoadFacts facts = steps.GetFacts();
        if (!facts.MustLook)
        {
            _rule.EndWaitForRegistry();
        }

        string? failure = null;
        bool isOwnSave = facts.Journal != 0 && folder.GroupOf(folder.Snapshot).Contains(facts.Journal);
        if (!isOwnSave && !TryTakeOver(began, facts, out failure))
        {
            return;
        }

        bool seesAllSaves = sharing is null ? !facts.UsesEpochs : !facts.MustLook || sharing.Warning is null;
        if (facts.MustLook && _hasFoundSave && !isOwnSave)
        {
            steps.CloseGap();
        }

        steps.Looked(began, facts.HasWitness ? null : failure, seesAllSaves);
    }

    /// <summary>Deletes the snapshot, and one that is under way.</summary>
    public void Clear(bool evenWithoutSnapshot)
    {
        if (evenWithoutSnapshot || folder.Sources.Any(folder.Disk.Exists))
        {
            _mustFlush = true;

            // The snapshot goes first, or an instance that starts would take it for withdrawn.
            Array.ForEach(folder.Sources, folder.Disk.Delete);
            Array.ForEach(folder.FindLeftOvers(), path => log.Try(() => folder.Disk.Delete(path)));
        }

        if (_mustFlush)
        {
            folder.Flush();
            _mustFlush = false;
        }
    }

    /// <summary>Loads the snapshot, and takes it over if the <see cref="Custody"/> allows that.</summary>
    /// <returns><see langword="false"/> while something is worth waiting for.</returns>
    private bool TryTakeOver(long began, LoadFacts before, out string? failure)
    {
        failure = null;
        bool isAnnounced = TryLoad() && before.MustLook && IsSaveAnnounced();
        if (_rule.WaitsForSave(before, began, isAnnounced))
        {
            return false;
        }

        // Another instance that finds the snapshot deleted must have its entries by then.
        if (before.MustLook && _hasFoundSave && !steps.GetFacts().IsConfirmed)
        {
            return false;
        }

        if (!steps.TryTakeOver(_hasFoundSave || isAnnounced))
        {
            return true;
        }

        if (before.MustLook && !TryBeginEpoch(before))
        {
            return false;
        }

        if (before.IsFirst)
        {
            log.Try(ReportLoss);
        }

        if (_isOutdated)
        {
            _isOutdated = false;
            log.Discarded(replica.Name, folder.Directory, Outdated);
        }

        if (before.Journal == 0)
        {
            log.Try(() => folder.WriteNote(replica.Count > 0 ? SnapshotNotes.Crashed : null));
        }

        // An instance that writes no more leaves the snapshot, or replaces it.
        if (steps.GetFacts().Stage != SnapshotStage.Closed)
        {
            _mustFlush |= before.MustLook;
            failure = log.Try(() => Clear(evenWithoutSnapshot: before is { Journal: 0, MustLook: true }));
        }

        return true;
    }

    /// <summary>The note is older than the snapshot, so a network share shows it earlier.</summary>
    private bool IsSaveAnnounced()
    {
        string? note = null;
        if (!_hasFoundSave && !_isOutdated && LoadRule.HeedsNote(steps.GetFacts(), _isExplained))
        {
            log.Try(() => note = folder.ReadNote());
        }

        return note == SnapshotNotes.Saved;
    }

    /// <summary>Outdates the snapshots in other folders.</summary>
    /// <returns><see langword="false"/> while the registry or another instance is worth waiting for.</returns>
    private bool TryBeginEpoch(LoadFacts before)
    {
        switch (_rule.NextForEpoch(before, steps.GetFacts(), replica.Clock.Age))
        {
            case EpochStep.Begin:
                _rule.AwaitedEpoch = steps.BeginEpoch(_loadedEpoch, before.HasWitness);
                return TryBeginEpoch(before);
            case EpochStep.Wait:
                return false;
            case EpochStep.Assume:
                steps.AssumeEpoch();
                log.MayBeOld(replica.Name, RegistryFailed);
                return true;
            default:
                return true;
        }
    }

    private void Load(string path)
    {
        if (!_rule.MayRead(replica.Clock.Age) && folder.Disk.Exists(path))
        {
            throw new InsufficientMemoryException(LacksMemory);
        }

        try
        {
            if (folder.Disk.Exists(path))
            {
                using Stream file = folder.Disk.Open(path, MapFileUse.Read);
                Load(path, file);
            }
        }
        catch (FileNotFoundException)
        {
            _wasWithdrawn = folder.Disk.Exists(path); // otherwise another instance has just taken it over
        }
        catch (Exception exception) when (exception is WireException or InvalidDataException)
        {
            SetAside(path, exception.Message, mayNeedKey: replica.Options.FileKeyring is not null);
        }
        catch (OutOfMemoryException exception)
        {
            _rule.NoteLackOfMemory(replica.Clock.Age);
            throw new InsufficientMemoryException(LacksMemory, exception);
        }
    }

    private void Load(string path, Stream file)
    {
        ulong[] group = SnapshotFolder.ReadGroup(file);
        (DateTime, long, int) version = (folder.Disk.GetWriteTime(file), file.Length, replica.Discards);
        bool isChecked = group is not [] && steps.GetFacts().UsesEpochs;
        long epoch = isChecked ? group.Select(folder.JournalOf).Max(journal => Journal.EpochOf(folder.Disk, journal)) : 0;
        SnapshotAge age = LoadRule.Judge(steps.GetFacts(), hasJournals: group is not [], epoch);
        _isOutdated = age == SnapshotAge.Outdated;
        if (age != SnapshotAge.Current)
        {
            return;
        }

        // Journals grow for as long as their instances run, so they are read each time, and again after a long snapshot.
        var content = new SnapshotContent(replica, folder);
        content.ReadJournals(group);
        if (_loaded.GetValueOrDefault(path) != version)
        {
            content.ReadSnapshot(file, folder.FormatOf(path, group));
            content.ReadJournals(group);
        }

        MapImage? image = content.Image;
        if (image is not null && LoadRule.LacksRemovals(steps.GetFacts(), epoch, image.Forgotten))
        {
            _isOutdated = true;
            return;
        }

        if (content.HadEntries && steps.GetFacts() is { MustLook: false, Stage: SnapshotStage.Running })
        {
            log.LoadsLate(replica.Name, path);
        }

        replica.Load(image, content.Changes);
        _hasFoundSave = true;
        if (image is not null)
        {
            (_loaded[path], _isExplained, _loadedEpoch) = (version, true, Math.Max(_loadedEpoch, epoch));
        }

        if (content.HadEntries)
        {
            log.Loaded(replica.Name, replica.Count, path);
            if ((isChecked && epoch == 0 ? $"It was saved without a working registry. {Risk}" : sharing?.Warning) is { } warning)
            {
                log.MayBeOld(replica.Name, warning);
            }
        }
    }

    private void SetAside(string path, string reason, bool mayNeedKey)
    {
        const string Fix = "To use it, stop all instances, give the file its former name, and start them with more memory.";
        log.Maps.FileNotRead(replica.Name, reason == LacksMemory
            ? MapFile.SetAside(folder.Disk, path, $"{reason} {Fix}", isEncrypted: false, ending: "unread")
            : MapFile.SetAside(folder.Disk, path, reason, mayNeedKey));
        _isExplained = true;
    }

    private void ReportLoss()
    {
        foreach (string unread in folder.Sources.Where(path => _failure is not null && folder.Disk.Exists(path)))
        {
            SetAside(unread, _failure!, mayNeedKey: false);
        }

        // A map whose entries have another source is usually empty. Only a note says that it was not.
        if (!replica.Options.AffectsReadiness && folder.ReadNote() is null)
        {
            return;
        }

        if (!_isExplained && replica.Hash == 0 && (_isOutdated ? Outdated : folder.ReadNote()) is var note && (note is not null || _wasWithdrawn))
        {
            (_isExplained, _isOutdated) = (true, false);
            string withdrawn = _wasWithdrawn ? " The file that is there lacks a journal, so it may lack writes." : "";
            log.Lost(replica.Name, folder.Directory, $"{(note is "" ? SnapshotNotes.Crashed : note)}{withdrawn}".Trim());
        }
    }
}
