using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// Plans how an instance takes over the snapshot in its folder. It loads it if it is whole and current, and deletes it before the map is
/// served, so that a crash brings no old entries back. It says so if entries were lost. The <see cref="LoadRule"/> decides. Guarded by
/// <see cref="MapReplica"/>.
/// </summary>
internal sealed class LoadPlan(MapReplica replica, SnapshotState state, SnapshotFolder folder, SnapshotLog log)
{
    public const string RegistryFailed = $"The registry has failed. {Risk}";

    private const string Risk = "If the instances have separate folders, an old snapshot can undo removals, such as logouts.";

    private const string Outdated =
        "Other instances may have served since this snapshot was written, so it could undo their removals, such as logouts.";

    private const string TakenByUnknown =
        "Its entries are from a snapshot that is now gone, outdated or unreadable. Another instance may have served since.";

    private readonly LoadRule _rule = new();

    /// <summary>The snapshots that have been loaded, by their paths.</summary>
    private readonly Dictionary<string, SnapshotVersion> _loaded = [];

    /// <summary>Whether the entries of the last run were loaded, or their loss is logged.</summary>
    private bool _isExplained;
    private bool _wasWithdrawn;
    private bool _isOutdated;

    /// <summary>Whether the last load has found a snapshot without one of its journals.</summary>
    private bool _lacksJournal;

    /// <summary>Whether the copy has the entries of two snapshots with the same path.</summary>
    private bool _isReplaced;
    private long _loadedEpoch;
    private ulong[] _loadedGroup = [];

    /// <summary>Why the present look could not delete the snapshot.</summary>
    private string? _uncleared;

    private enum LookStep
    {
        /// <summary>Something is worth waiting for, so a later round looks again.</summary>
        Wait,

        /// <summary>The folder stays as it is.</summary>
        Leave,

        TakeOver,
    }

    /// <summary>Whether the folder had a whole snapshot at the last load.</summary>
    public bool HasFoundSnapshot { get; private set; }

    /// <summary>Why the folder could not be read at the last load; <see langword="null"/> if it could.</summary>
    public string? Failure { get; private set; }

    private long Now => replica.Clock.Age;

    private FoundSnapshot Found => (HasFoundSnapshot, _isReplaced) switch
    {
        (true, false) => FoundSnapshot.Same,
        (true, true) => FoundSnapshot.Another,
        _ => Failure is null ? FoundSnapshot.None : FoundSnapshot.Unreadable,
    };

    /// <summary>Loads what is whole, and leaves it in the folder.</summary>
    public IEnumerable<FolderWork> Load()
    {
        if (_loaded.Values.Any(version => version.Copy != replica.Discards))
        {
            _loaded.Clear();
            _isReplaced = false;
            _isExplained = false;
        }

        _isOutdated = false;
        _lacksJournal = false;
        HasFoundSnapshot = false;
        List<string?> failures = [];
        foreach (string path in folder.Sources)
        {
            var read = new FolderWork.ReadSnapshot(path, state.LoadFacts, _loaded.GetValueOrDefault(path), _rule.MayRead(Now));
            yield return read;

            bool hasLoadedEntries = false;
            failures.Add(read.Failure);
            failures.Add(log.Try(() => hasLoadedEntries = Take(path, read.Result)));
            read.Result.Content?.Release();
            foreach (FolderWork work in hasLoadedEntries ? WarnIfUnchecked(read.Result) : [])
            {
                yield return work;
            }
        }

        Failure = failures.Max(StringComparer.Ordinal);
        _rule.NoteRead(Now, hasFailed: Failure is not null);
    }

    /// <summary>Looks into the folder, if that is due, and takes over what is there.</summary>
    public IEnumerable<FolderWork> Look()
    {
        if (!state.ShouldLook)
        {
            yield break;
        }

        long began = Now;
        LoadFacts before = state.LoadFacts;
        _uncleared = null;
        if (!before.MustLook)
        {
            _rule.EndWaitForRegistry();
        }

        var placed = new FolderWork.ReadGroup();
        if (before.Journal != 0)
        {
            yield return placed;
        }

        if (placed.Failure is not null)
        {
            yield break;
        }

        bool isOwn = before.Journal != 0 && placed.Group.Contains(before.Journal);
        if (!isOwn)
        {
            var note = new FolderWork.ReadNote();
            foreach (FolderWork work in Load().Concat(ReadNoteIfHeeded(before, note)))
            {
                yield return work;
            }

            LookStep step = Decide(before, began, note.Note);
            if (step == LookStep.Wait)
            {
                yield break;
            }

            var files = new FolderWork.ListFiles(EvenWithoutSnapshot: before is { Journal: 0, MustLook: true });
            foreach (FolderWork work in step == LookStep.TakeOver ? BeginTakeover(before).Append(files) : [])
            {
                yield return work;
            }

            // After a pause, the folder may have a newer snapshot than the one that was loaded.
            if (step == LookStep.TakeOver && !state.IsCurrentSince(began))
            {
                yield break;
            }

            foreach (FolderWork work in step == LookStep.TakeOver ? DeleteSnapshot(files, before) : [])
            {
                yield return work;
            }
        }

        var sharing = new FolderWork.ReadSharing();
        if (before.MustLook && !state.HasRegistry)
        {
            yield return sharing;
        }

        bool hasLoaded = HasFoundSnapshot && !isOwn;
        if (before.MustLook && hasLoaded)
        {
            state.CloseGap();
        }

        state.Looked(began, before.HasWitness ? null : _uncleared, seesAllSnapshots: !before.UsesEpochs && sharing.Warning is null);
    }

    /// <summary>Follows a load. An outdated copy is discarded, so that the next look begins from nothing.</summary>
    public EarlyCopy SettleEarlyCopy()
    {
        EarlyCopy copy = EarlyCopyRule.Judge(state.LoadFacts, hasLoaded: _loaded.Count > 0, Found);
        if (copy == EarlyCopy.Outdated)
        {
            state.DiscardCopy();
        }

        return copy;
    }

    /// <returns>Whether the map has got a snapshot with entries.</returns>
    private bool Take(string path, SnapshotReading reading)
    {
        switch (reading.Outcome)
        {
            case ReadOutcome.Withdrawn or ReadOutcome.TakenOver:
                _wasWithdrawn = reading.Outcome == ReadOutcome.Withdrawn;
                _lacksJournal = _wasWithdrawn;
                return false;
            case ReadOutcome.Damaged:
                _isExplained = true;
                return false;
            case ReadOutcome.TooLarge:
                _rule.NoteLackOfMemory(Now);
                return false;
            case ReadOutcome.Outdated:
                _isOutdated = true;
                return false;
            case ReadOutcome.Unjudged:
                _isOutdated = false;
                HasFoundSnapshot |= state.IsNew && _loaded.ContainsKey(path); // until the registry has answered again
                return false;
            case ReadOutcome.Read:
                return IsStillCurrent(reading) && Merge(path, reading, reading.Content!);
            default:
                return false;
        }
    }

    /// <summary>Reading can take long, and other instances may have told more meanwhile.</summary>
    private bool IsStillCurrent(SnapshotReading reading)
    {
        LoadFacts facts = state.LoadFacts;
        SnapshotAge age = LoadRule.Judge(facts, reading.HasJournals, reading.Epoch);
        bool lacksRemovals = reading.Content!.Image is { } image && LoadRule.LacksRemovals(facts, reading.Epoch, image.Forgotten);
        _isOutdated = age == SnapshotAge.Outdated || lacksRemovals;
        return !_isOutdated;
    }

    /// <returns>Whether the snapshot had entries.</returns>
    private bool Merge(string path, SnapshotReading reading, SnapshotContent content)
    {
        if (content.HadEntries && state is { MustLook: false, Stage: SnapshotStage.Running })
        {
            log.LoadsLate(replica.Name, path);
        }

        try
        {
            replica.Load(content.Image, content.Changes);
        }
        catch (OutOfMemoryException exception)
        {
            content.Release();
            _rule.NoteLackOfMemory(Now);
            throw new InsufficientMemoryException(SnapshotReader.LacksMemory, exception);
        }

        HasFoundSnapshot = true;
        _loadedGroup = reading.Group;
        state.Loaded();
        if (state.Stage != SnapshotStage.Closed)
        {
            state.Epochs.NoteLoaded(reading.Epoch);
        }

        if (content.Image is not null)
        {
            _isReplaced |= _loaded.ContainsKey(path);
            _loaded[path] = reading.Version;
            _loadedEpoch = Math.Max(_loadedEpoch, reading.Epoch);
            _isExplained = true;
        }

        if (content.HadEntries)
        {
            log.Loaded(replica.Name, replica.Count, path);
        }

        return content.HadEntries;
    }

    private IEnumerable<FolderWork> WarnIfUnchecked(SnapshotReading reading)
    {
        if (state.Epochs.AreUsed && reading is { HasJournals: true, Epoch: 0 })
        {
            log.MayBeOld(replica.Name, $"It was saved without a working registry. {Risk}");
        }
        else if (!state.HasRegistry)
        {
            var sharing = new FolderWork.ReadSharing();
            yield return sharing;
            if (sharing.Warning is { } warning)
            {
                log.MayBeOld(replica.Name, warning);
            }
        }
    }

    /// <summary>The note is older than the snapshot, so a network share shows it earlier.</summary>
    private IEnumerable<FolderWork> ReadNoteIfHeeded(LoadFacts before, FolderWork.ReadNote note)
    {
        bool showsSnapshot = HasFoundSnapshot || _isOutdated;
        bool showsNothing = Failure is null && !showsSnapshot;
        bool isHeeded = before.MustLook && LoadRule.HeedsNote(state.LoadFacts, _isExplained);
        if (showsNothing && isHeeded)
        {
            yield return note;
        }
    }

    /// <summary>Decides what follows the load. The <see cref="Custody"/> says whether this instance may take over.</summary>
    private LookStep Decide(LoadFacts before, long began, string? note)
    {
        EarlyCopy copy = SettleEarlyCopy();
        if (copy == EarlyCopy.Outdated)
        {
            return LookStep.Wait;
        }

        // A second writer may have replaced the note of a whole snapshot, whose journal does not show yet.
        bool isAnnounced = note == SnapshotNotes.Saved;
        bool mayBeWhole = _lacksJournal && note == SnapshotNotes.Killed;
        if (_rule.WaitsForSnapshot(before, began, isAnnounced || mayBeWhole || copy == EarlyCopy.Doubtful))
        {
            return LookStep.Wait;
        }

        // Another instance that finds the snapshot deleted must have its entries by then.
        bool hasNewEntries = before.MustLook && HasFoundSnapshot;
        if (hasNewEntries && !state.IsConfirmed)
        {
            return LookStep.Wait;
        }

        if (!state.TryTakeOver(HasFoundSnapshot || isAnnounced))
        {
            return LookStep.Leave;
        }

        if (copy == EarlyCopy.Doubtful && replica.Options.AffectsReadiness)
        {
            log.Quorum.MayLackWrites($"the map '{replica.Name}'", TakenByUnknown);
        }

        return !before.MustLook || TryBeginEpoch(before) ? LookStep.TakeOver : LookStep.Wait;
    }

    /// <summary>Outdates the snapshots in other folders.</summary>
    /// <returns><see langword="false"/> while the registry or another instance is worth waiting for.</returns>
    private bool TryBeginEpoch(LoadFacts before)
    {
        switch (_rule.NextForEpoch(before, state.LoadFacts, Now))
        {
            case EpochStep.Begin:
                _rule.AwaitedEpoch = state.Epochs.Begin(_loadedEpoch, before.HasWitness);
                return TryBeginEpoch(before);
            case EpochStep.Wait:
                return false;
            case EpochStep.Assume:
                state.Epochs.Assumed = state.Epochs.Own.Current;
                log.MayBeOld(replica.Name, RegistryFailed);
                return true;
            default:
                return true;
        }
    }

    private IEnumerable<FolderWork> BeginTakeover(LoadFacts before)
    {
        foreach (FolderWork work in before.IsFirst ? ReportLoss() : [])
        {
            yield return work;
        }

        if (_isOutdated)
        {
            _isOutdated = false;
            log.Discarded(replica.Name, folder.Directory, Outdated);
        }

        if (before.Journal == 0)
        {
            yield return new FolderWork.WriteNote(replica.Count > 0 ? SnapshotNotes.Crashed : null);
        }
    }

    private IEnumerable<FolderWork> DeleteSnapshot(FolderWork.ListFiles files, LoadFacts before)
    {
        // An instance that writes no more leaves the snapshot, or replaces it.
        if (state.Stage != SnapshotStage.Closed)
        {
            var clear = new FolderWork.Clear(files, MustFlush: before.MustLook);
            state.IsDeleting = files.Snapshots is not [];
            yield return clear;
            state.IsDeleting = false;
            _uncleared = clear.Failure ?? files.Failure;
            if (clear.HasDeleted)
            {
                state.TookOver(_loadedGroup);
            }
        }
    }

    private IEnumerable<FolderWork> ReportLoss()
    {
        if (Failure is not null)
        {
            var aside = new FolderWork.SetAside(Failure);
            yield return aside;
            _isExplained |= aside.HasMoved;
            if (aside.Failure is not null)
            {
                yield break;
            }
        }

        // A map whose entries have another source is usually empty. Only a note says that it was not.
        if (!replica.Options.AffectsReadiness)
        {
            var any = new FolderWork.ReadNote();
            yield return any;
            if (any.Note is null)
            {
                yield break;
            }
        }

        if (_isExplained || replica.Hash != 0)
        {
            yield break;
        }

        if (_isOutdated)
        {
            LogLoss(Outdated);
            yield break;
        }

        var read = new FolderWork.ReadNote();
        yield return read;
        bool hadEntries = read.Note is not null || _wasWithdrawn;
        if (read.Failure is null && hadEntries)
        {
            LogLoss(read.Note is "" ? SnapshotNotes.Crashed : read.Note);
        }
    }

    private void LogLoss(string? reason)
    {
        _isExplained = true;
        _isOutdated = false;
        string withdrawn = _wasWithdrawn ? " The file that is there lacks a journal, so it may lack writes." : "";
        log.Lost(replica.Name, folder.Directory, $"{reason}{withdrawn}".Trim());
    }
}
