using System.Diagnostics.CodeAnalysis;
using Gossip.Messaging.ConfirmedWrites;
using Gossip.Messaging.Maps;
using Gossip.Messaging.Ports;
using Gossip.Scheduling;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// Saves a map with confirmed writes when all instances stop. It takes the steps that the <see cref="SnapshotRule"/> asks for.
/// </summary>
[SuppressMessage("Design", "CA1031", Justification = "Whatever is wrong with a folder, saving stays on.")]
internal sealed class SnapshotLoop
{
    /// <summary>How often a running instance looks into its folder.</summary>
    public static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(5);

    /// <summary>In bytes. A longer journal is replaced by a new snapshot.</summary>
    private const long LongestJournal = 256 << 20;

    /// <summary>How long a stop waits for a snapshot that does not advance, and at least for an instance that is behind.</summary>
    private const int StalledSeconds = 30, BehindSeconds = 3;

    /// <summary>In ticks. How long an instance waits for the journals and snapshots of others, and how long after a failure.</summary>
    private const long Patience = TimeSpan.TicksPerSecond, Pause = TimeSpan.TicksPerSecond / 4;

    private readonly MapReplica _replica;
    private readonly TimeProvider _time;
    private readonly SnapshotLog _log;
    private readonly SnapshotFolder _folder;
    private readonly SnapshotSteps _steps;
    private readonly SnapshotFiles _files;
    private readonly SnapshotLoader _loader;
    private readonly EpochRecorder? _recorder;
    private readonly FolderSharing? _sharing;
    private readonly Signal _due;
    private readonly Changes _changes = new();

    private Journal? _journal;
    private JournalBatch? _unwritten;
    private Task<SnapshotResult>? _snapshot;

    /// <summary>The id of the latest journal, and the <see cref="MapClock.Age"/> at which it was opened or has failed.</summary>
    private (ulong Id, long Since) _attempt;
    private long _progress;
    private long? _stopBegan;
    private volatile string? _failure;
    private volatile bool _isEnding;
    private volatile bool _hasEnded;
    private volatile bool _isOverdue;
    private volatile bool _isLoadWanted;

    /// <summary>Loads the snapshot that is there. Without links yet, its entries are not sent to instances that load it too.</summary>
    public SnapshotLoop(ConfirmedMap confirmed, IMapDisk disk, TimeProvider time, SnapshotLog log, IEpochStore? registry)
    {
        MapReplica replica = confirmed.Replica;
        _replica = replica;
        _time = time;
        _log = log;
        _folder = new SnapshotFolder(replica, disk);

        // All instances see the registry's own folder, so an old snapshot never stays there.
        bool usesEpochs = registry is not null
            && (registry.FilePath is not { } path || Path.GetDirectoryName(Path.GetFullPath(path)) != _folder.Directory);
        var map = new KeptMap(confirmed.State, confirmed.Links, confirmed.Partners, confirmed.Confirmations, replica.Gate, replica.Settle);
        var state = new SnapshotState(map, replica.CaughtUp, usesEpochs);
        confirmed.Keeper = state;

        var partners = new PartnerFiles(state, map);
        _steps = new SnapshotSteps(state, map);
        _files = new SnapshotFiles(_steps, partners, _folder);
        _sharing = registry is null ? new FolderSharing(replica.Self, partners, _folder) : null;
        _recorder = usesEpochs ? new EpochRecorder(replica, new EpochSteps(state, map), registry!, time, log) : null;
        _due = _steps.Due;
        _attempt = (replica.Self, 0);
        _loader = new SnapshotLoader(replica, new LoadSteps(state, map), _folder, _sharing, log);
        _loader.TryLoad();
    }

    /// <inheritdoc cref="SnapshotState.Assumption"/>
    public string? Assumption => _steps.Assumption;

    private long SinceAttempt => _replica.Clock.Age - _attempt.Since;

    /// <inheritdoc cref="SnapshotSteps.Drain"/>
    public void Drain() => _steps.Drain();

    /// <summary>The host's time for the stop is over. An instance that is behind no longer waits until it may save.</summary>
    public void Hurry() => _isOverdue = true;

    /// <summary>
    /// Asks the registry about a snapshot that waits for it, and loads that before there are links. Only before the loops run.
    /// </summary>
    public async Task LoadEarlyAsync(CancellationToken cancellationToken)
    {
        if (_recorder is not null && _folder.GroupOf(_folder.Snapshot) is not [] && await _recorder.TryUpdateAsync(cancellationToken))
        {
            _loader.TryLoad();
        }
    }

    public Task RecordEpochsAsync(CancellationToken cancellationToken) => _recorder?.RunAsync(cancellationToken) ?? Task.CompletedTask;

    /// <inheritdoc cref="FolderWatch.RunAsync"/>
    public Task CheckFolderAsync(CancellationToken cancellationToken) =>
        new FolderWatch(_replica, _steps, _folder, _sharing, _time, _log).RunAsync(cancellationToken);

    /// <summary>Blocks while the disk is busy, so it runs beside other loops.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using ITimer timer = _time.CreateTimer(_ => _due.Set(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        try
        {
            while (!await _folder.Disk.RunAsync(Work))
            {
                _changes.Announce();
                bool isQuiet = _steps.GetProgress() is { IsRunning: true, MustLook: false };
                timer.Change(isQuiet ? LookInterval : MapExchange.TickInterval, Timeout.InfiniteTimeSpan);
                await _due.WaitAsync(cancellationToken);
            }

            _hasEnded = true;
            _changes.Announce();
        }
        finally
        {
            await (_snapshot ?? Task.CompletedTask);
        }
    }

    /// <summary>
    /// Waits until the map is saved, or left to others. Comes after a round trip with all: of those that close together, one has then heard
    /// of the rest.
    /// </summary>
    /// <returns><see langword="false"/> if the entries may be lost, which is logged as an error.</returns>
    public async Task<bool> FinishAsync()
    {
        if (_steps.GetProgress() is { HasChangedNothing: true } save)
        {
            // The instances that gave it the entries may be gone.
            bool isLast = save is { MayHaveOnlyCopy: true, IsAlone: true };
            return !isLast || await FindsSaveAsync() || LeaveToOthers("It was stopped before it could serve.");
        }

        _isEnding = true;
        _due.Set();
        bool isSafe = await WaitForEndAsync();
        _hasEnded = true;
        return isSafe;
    }

    /// <summary>The snapshot may have been completed after this instance had started.</summary>
    private async Task<bool> FindsSaveAsync()
    {
        if (!_loader.HasFoundSave)
        {
            _isLoadWanted = true;
            _due.Set();
            await _changes.UntilAsync(() => !_isLoadWanted, TimeSpan.FromSeconds(BehindSeconds), _time, CancellationToken.None);
        }

        return _loader.HasFoundSave;
    }

    /// <summary>
    /// A snapshot that fails is tried again for as long as the platform waits, less a second to report that. An instance that is behind,
    /// and may have the only copy, waits as long for its majority.
    /// </summary>
    /// <inheritdoc cref="FinishAsync" path="/returns"/>
    private async Task<bool> WaitForEndAsync()
    {
        var second = TimeSpan.FromSeconds(1);
        TimeSpan timeLeft = _replica.Options.SaveTime - second - TimeSpan.FromTicks(_replica.Clock.Age - _stopBegan ?? 0);
        (int stalled, int behind, long progress) = (0, 0, 0);
        while (!await _changes.UntilAsync(IsDone, second, _time, CancellationToken.None))
        {
            timeLeft -= second;
            SnapshotProgress save = _steps.GetProgress();
            bool isCurrent = save is { IsCurrent: true, MustLook: false };
            behind = isCurrent || (save.Phase == SnapshotPhase.Writing && save.IsWriter) ? 0 : behind + 1;
            stalled = Interlocked.Read(ref _progress) != progress ? 0 : behind < BehindSeconds ? stalled + 1 : stalled;
            progress = Interlocked.Read(ref _progress);
            if (save.Phase == SnapshotPhase.Saved)
            {
                return true; // its folder hangs, and there is nothing left to write
            }

            if (_failure is { } failure && timeLeft < second && (save.Phase != SnapshotPhase.Writing || stalled > 0))
            {
                return GiveUp(failure);
            }

            bool isWorthWaiting = save.MayHaveOnlyCopy && timeLeft >= second && !_isOverdue;
            if ((behind >= BehindSeconds && !isWorthWaiting) || (stalled >= StalledSeconds && !save.IsWriter))
            {
                return LeaveToOthers(isCurrent ? "The instance that writes the snapshot has not finished." : _replica.BehindReason);
            }

            if (stalled >= StalledSeconds)
            {
                return GiveUp($"The snapshot in {_folder.Directory} has not advanced for {StalledSeconds} s.");
            }
        }

        return true;

        // A folder that hangs must not hold up an instance that has nothing to do there.
        bool IsDone() => _hasEnded || _steps.HasNothingToDo();
    }

    /// <summary>A call that hangs cannot be taken back, so a snapshot that has begun may still succeed. No other one begins.</summary>
    /// <inheritdoc cref="FinishAsync" path="/returns"/>
    private bool GiveUp(string reason)
    {
        switch (_steps.GiveUp())
        {
            case SnapshotPhase.Saved:
                return true;
            case SnapshotPhase.Writing:
                _log.Unfinished(_replica.Name, reason);
                return false;
            default:
                _log.Maps.FileNotWritten(_replica.Name, reason, default);
                return false;
        }
    }

    /// <inheritdoc cref="FinishAsync" path="/returns"/>
    private bool LeaveToOthers(string? reason)
    {
        if (_steps.GetProgress().MayHaveOnlyCopy)
        {
            _log.NotSaved(_replica.Name, _replica.Count, reason);
            return false;
        }

        _log.LeftToOthers(_replica.Name, reason);
        return true;
    }

    /// <returns>Whether there is nothing more to do.</returns>
    private bool Work()
    {
        bool isEnding = _isEnding;
        if (_hasEnded)
        {
            return true;
        }

        _stopBegan ??= _steps.GetProgress().IsRunning ? null : _replica.Clock.Age;
        if (_isLoadWanted)
        {
            _loader.TryLoad();
            _isLoadWanted = false;
        }

        _log.Try(() => _sharing?.Compare());
        if (_steps.GetProgress().ShouldLook)
        {
            _loader.Look();
        }

        _log.Try(_files.FindJournalsOfOthers);
        if (_snapshot is { IsCompleted: true })
        {
            EndSnapshot(_snapshot.Result);
        }

        bool hasEnded = false;
        _failure = _log.Try(() => hasEnded = Take(Decide(isEnding))) ?? _failure;
        return hasEnded;
    }

    private SnapshotStep Decide(bool isEnding)
    {
        bool isBroken = false;
        if (_journal is { } journal)
        {
            _log.Try(() => isBroken = journal.Length >= LongestJournal || _files.IsBroken(_attempt.Id));
            isBroken |= !TryAppend(journal);
        }

        SnapshotFacts known = SnapshotFacts.IsEnding.If(isEnding) | SnapshotFacts.IsBroken.If(isBroken);
        return _steps.Next(known, hasPaused: SinceAttempt >= Pause, isPatient: SinceAttempt < Patience);
    }

    /// <returns>Whether that was the last step.</returns>
    private bool Take(SnapshotStep step)
    {
        switch (step)
        {
            // A snapshot that was withdrawn gives up at its next part. The next one would use the same draft.
            case SnapshotStep.OpenJournal when _snapshot is null:
                OpenJournal();
                break;
            case SnapshotStep.WriteSnapshot:
                BeginSnapshot();
                break;
            case SnapshotStep.Withdraw:
                Withdraw();
                break;
            case SnapshotStep.WithdrawAndEnd:
                Withdraw();
                return true;
            case SnapshotStep.ClearAndEnd:
                return TryClear();
            case SnapshotStep.End:
                return true;
        }

        return false;
    }

    private void OpenJournal()
    {
        _attempt = (_attempt.Id + 1, _replica.Clock.Age);
        var journal = new Journal(_folder.Disk, _folder.JournalOf(_attempt.Id), _replica.Clock, _replica.Options.FileKeyring);
        if (_log.Try(() => journal.Create(_steps.BeginJournal())) is { } failure)
        {
            Fail(failure);
            return;
        }

        _journal = journal;
        _files.Opened(_attempt.Id);
        _steps.Opened(_attempt.Id);
        _due.Set();
    }

    /// <returns><see langword="false"/> if another instance has deleted the journal.</returns>
    private bool TryAppend(Journal journal)
    {
        JournalBatch batch = _unwritten ??= _steps.TakeChanges();
        try
        {
            if (!batch.IsEmpty)
            {
                journal.Append(batch.Changes, batch.Epoch);
            }
        }
        catch (FileNotFoundException)
        {
            return false;
        }
        catch (Exception exception)
        {
            _steps.AppendFailed(_log.Report(exception));
            return true;
        }

        _unwritten = null;
        _steps.Appended(batch);
        return true;
    }

    /// <summary>The snapshot gets its own thread, so that writes go on meanwhile.</summary>
    private void BeginSnapshot()
    {
        if (_steps.TryBeginSnapshot() is not { } group)
        {
            return;
        }

        _loader.TryLoad(); // an instance without a link with this one may have saved
        if (_failure is null && _replica.Count > 0)
        {
            _log.Try(() => _folder.WriteNote(SnapshotNotes.Killed));
        }

        bool makesRoom = _failure is not null;
        Task<SnapshotResult> writing = _snapshot = _folder.Disk.RunAsync(
            () => _folder.WriteSnapshot(_replica.Save(), group, makesRoom, () => Interlocked.Increment(ref _progress)), isLong: true);
        writing.GetAwaiter().OnCompleted(_due.Set);
    }

    private void EndSnapshot(SnapshotResult result)
    {
        _snapshot = null;
        if (_journal is null)
        {
            return;
        }

        if (result.IsPlaced)
        {
            _failure = null;
            _log.Try(() => _folder.WriteNote(_replica.Count > 0 ? SnapshotNotes.Saved : null));
            _steps.Placed(_steps.GetProgress().Group);
            _log.Saved(_replica.Name, _replica.Count, _folder.Snapshot, TimeSpan.FromTicks(SinceAttempt).TotalSeconds);
        }
        else if (result.Failure is null)
        {
            _log.Try(Withdraw); // another instance has deleted a journal
        }
        else
        {
            Fail(_log.Report(result.Failure), mayBeNamed: result.MayBePlaced);
        }
    }

    /// <summary>A journal that a snapshot may name, and that cannot be deleted, stays open. Writes go on waiting for it.</summary>
    private void Fail(string reason, bool mayBeNamed = false)
    {
        _failure = reason;
        _attempt.Since = _replica.Clock.Age;
        if (_log.Try(() => _folder.DeleteJournal(_attempt.Id)) is null || !mayBeNamed)
        {
            Forget(hasFailed: true);
        }
        else
        {
            _files.Spoil();
        }

        if (_replica.Count > 0 && !_steps.GetProgress().OtherHasSaved)
        {
            _log.Try(() => _folder.WriteNote(SnapshotNotes.Failed(reason)));
        }
    }

    private bool TryClear()
    {
        if (!_loader.TryLoad())
        {
            throw new IOException($"{_folder.Snapshot} cannot be read.");
        }

        if (_replica.Hash != 0 || _snapshot is not null)
        {
            return false;
        }

        Withdraw();
        _loader.Clear(evenWithoutSnapshot: true);
        _folder.WriteNote(null);
        return true;
    }

    private void Withdraw()
    {
        if (_journal is null)
        {
            return;
        }

        _folder.DeleteJournal(_attempt.Id);
        Forget(hasFailed: false);
        _due.Set();
        _log.Try(() =>
        {
            if (_replica.Count > 0 && _folder.GroupOf(_folder.Snapshot).Contains(_attempt.Id))
            {
                _folder.WriteNote(SnapshotNotes.Left);
            }
        });
    }

    private void Forget(bool hasFailed)
    {
        _journal = null;
        _unwritten = null;
        _steps.Withdrew(hasFailed);
    }
}
