using System.Diagnostics.CodeAnalysis;
using Gossip.Hosting;
using Gossip.Hosting.Storage;
using Gossip.Messaging.Maps;
using Gossip.Scheduling;

namespace Gossip.Messaging.Saving;

/// <summary>
/// Saves a map with confirmed writes as soon as all instances are stopping. Each opens a <see cref="Journal"/>, and one for each folder then writes the
/// snapshot. From then on, the save is whole in whatever order they are killed. If anything does not fit, an instance deletes its journal, and all begin again.
/// </summary>
[SuppressMessage("Design", "CA1031", Justification = "Whatever is wrong with a folder, saving stays on.")]
internal sealed class MapSaver
{
    /// <summary>In bytes. A longer journal is replaced by a new snapshot.</summary>
    private const long LongestJournal = 256 << 20;

    /// <summary>How long a stop waits for a save that does not advance, and for an instance that is behind.</summary>
    private const int StalledSeconds = 30, BehindSeconds = 3;

    /// <summary>How often a save may fail once only it holds up the stop.</summary>
    private const int MostLastTries = 2;

    /// <summary>In ticks. How long the snapshot waits for the journals of others, and the pause after a failure.</summary>
    private const long Pause = TimeSpan.TicksPerSecond;

    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(5);

    private readonly MapReplica _replica;
    private readonly TimeProvider _time;
    private readonly SaveLog _log;
    private readonly SaveFolder _folder;
    private readonly SaveLoader _loader;
    private readonly EpochRecorder? _recorder;
    private readonly FolderSharing? _sharing;
    private readonly Signal _due;
    private readonly Changes _changes = new();
    private Journal? _journal;
    private (MapChanges Changes, long Epoch, Action Kept)? _unwritten;
    private Task<bool>? _snapshot;

    /// <summary>The id of the latest journal, and the <see cref="MapClock.Age"/> at which it was opened or has failed.</summary>
    private (ulong Id, long Since) _attempt;
    private long _progress;
    private int _lastTries;
    private volatile string? _failure;
    private volatile bool _isFinishing;
    private volatile bool _isFinished;

    /// <summary>Loads the save that is there. Without links yet, its entries are not sent to instances that load it too.</summary>
    public MapSaver(MapReplica replica, Disk disk, TimeProvider time, SaveLog log, RegistryStorage? registry)
    {
        (_replica, _time, _log, _folder) = (replica, time, log, new SaveFolder(replica, disk));
        _sharing = registry is null ? new FolderSharing(replica, _folder) : null;

        // All instances see the registry's own folder, so an old save never stays there.
        if (registry is not null && (registry.FilePath is not { } path || Path.GetDirectoryName(Path.GetFullPath(path)) != _folder.Directory))
        {
            _recorder = new EpochRecorder(replica, registry, time, log);
            replica.Saving(state => state.Epochs.AreUsed = true);
        }

        (_loader, _due, _attempt) = (new SaveLoader(replica, _folder, _sharing, log), replica.Saving(state => state.Due), (replica.Self, 0));
        _loader.TryLoad();
    }

    private bool HasPaused => _replica.Clock.Age - _attempt.Since >= Pause;

    /// <summary>Asks the registry about a save that waits for it, and loads that before there are links. Only before the loops run.</summary>
    public async Task LoadEarlyAsync(CancellationToken cancellationToken)
    {
        if (_recorder is not null && _folder.GroupOf(_folder.Snapshot) is not [] && await _recorder.TryUpdateAsync(cancellationToken))
        {
            _loader.TryLoad();
        }
    }

    public Task RecordEpochsAsync(CancellationToken cancellationToken) => _recorder?.RunAsync(cancellationToken) ?? Task.CompletedTask;

    /// <summary>Blocks while the disk is busy, so it runs beside other loops.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using ITimer timer = _time.CreateTimer(_ => _due.Set(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        try
        {
            while (!_isFinished)
            {
                await _folder.Disk.RunAsync(Step);
                _changes.Announce();
                timer.Change(_replica.Saving(state => state is { Stage: SaveStage.Running, MustLook: false }) ? LookInterval : MapExchange.TickInterval, Timeout.InfiniteTimeSpan);
                await _due.WaitAsync(cancellationToken);
            }
        }
        finally
        {
            await (_snapshot ?? Task.CompletedTask);
        }
    }

    /// <summary>Reports a folder that is too small, too slow or not shared. Blocks too.</summary>
    public async Task CheckFolderAsync(CancellationToken cancellationToken)
    {
        var check = new FolderCheck(_replica, _folder);
        (string? unfit, string? separate) = (null, null);
        while (true)
        {
            await _time.DelayAsync(LookInterval, cancellationToken);
            if (_replica.Saving(state => state.Stage == SaveStage.Running))
            {
                (unfit, separate) = (LogIfNew(await _folder.Disk.RunAsync(check.Run), unfit), LogIfNew(FindSeparate(), separate));
                _replica.SaveWarning = unfit ?? separate;
            }
        }

        string? FindSeparate()
        {
            string? warning = separate;
            _log.Try(() => warning = _sharing?.Warning);
            return warning;
        }

        string? LogIfNew(string? warning, string? former)
        {
            if (warning is not null && former is null)
            {
                _log.FolderIsUnfit(_replica.Name, warning);
            }

            return warning;
        }
    }

    /// <summary>Waits until the map is saved, or left to others. Comes after a round trip with all: of those that close together, one has then heard of the rest.</summary>
    /// <returns><see langword="false"/> if the save has failed.</returns>
    public async Task<bool> FinishAsync()
    {
        if (_replica.Saving(state => state is { HasTakenOver: false, IsSure: false }))
        {
            return true; // it has changed nothing, in the map or in the folder
        }

        _isFinishing = true;
        _due.Set();
        for ((int seconds, long progress) = (1, 0); !await _changes.UntilAsync(IsDone, TimeSpan.FromSeconds(1), _time, CancellationToken.None); seconds++)
        {
            (seconds, progress) = Interlocked.Read(ref _progress) is var latest && latest != progress ? (0, latest) : (seconds, progress);
            if (seconds >= BehindSeconds && _replica.Saving(state => state.Group is [] && (!state.IsSure || state.IsNew)))
            {
                _log.LeftToOthers(_replica.Name, _replica.Doubt);
                break;
            }

            if (seconds >= StalledSeconds)
            {
                // The instance that writes the snapshot reports its failure.
                if (!_replica.Saving(state => state.Group is [var writer, ..] && writer != state.Journal))
                {
                    _log.Maps.FileNotWritten(_replica.Name, _failure = $"The save to {_folder.Directory} has not advanced for {StalledSeconds} s.", default);
                }

                break;
            }
        }

        _isFinished = true;
        return _failure is null || _replica.Saving(state => state.HasSuccessor);

        bool IsDone() => _isFinished || _replica.Saving(state => state is { HasSuccessor: true, Journal: 0 });
    }

    private bool Step()
    {
        bool isFinishing = _isFinishing;
        _log.Try(() => _sharing?.Compare());
        _log.Try(FindJournalsOfOthers);
        if (_replica.Saving(state => state.IsSure && (state.MustLook || state.Obstacle is not null || state.Stage == SaveStage.Running)))
        {
            _loader.Look();
        }

        try
        {
            _isFinished |= isFinishing && TryLeaveEmpty();
            if (!_isFinished)
            {
                Save(isFinishing);
                _isFinished |= isFinishing && (TryLeaveEmpty() || TryLeave());
            }
        }
        catch (FileNotFoundException)
        {
            _log.Try(Withdraw); // another instance has taken the save over
        }
        catch (Exception exception)
        {
            Fail(SaveLog.Describe(exception));
            if (isFinishing)
            {
                _isFinished |= ++_lastTries == MostLastTries;
                _due.Set();
            }
        }

        return true;
    }

    private void FindJournalsOfOthers()
    {
        foreach ((SavePartner other, ulong id) in _replica.Saving(state =>
            state.Others.FindAll(other => other.Place is JournalPlace.Unknown or JournalPlace.Here).ConvertAll(other => (other, other.Said.Journal))))
        {
            Place(_folder.HasAll(id));
            if (_replica.Saving(state => state.IsInTheWay(other)))
            {
                _folder.Disk.Delete(_folder.JournalOf(id));
                Place(isHere: false);
            }

            void Place(bool isHere) => _replica.ChangeSaving(_ => other.Place = other.Said.Journal != id ? other.Place
                : isHere ? JournalPlace.Here
                : other.Place == JournalPlace.Here ? JournalPlace.None
                : JournalPlace.Elsewhere);
        }
    }

    private void Save(bool isFinishing)
    {
        Task<bool>? ended = _snapshot is { IsCompleted: true } ? _snapshot : null;
        if (_journal is not null && !IsValid())
        {
            Withdraw();
        }

        if (ended is not null)
        {
            EndSnapshot(ended);
        }

        // After a failure, a new journal would make the others begin again.
        if (_journal is null && _snapshot is null && _replica.Saving(state => state is { HasSuccessor: false, IsSure: true, MustLook: false }
            && (_failure is null || ((HasPaused || isFinishing) && !state.Others.Exists(other => other.SharesFolder)))))
        {
            OpenJournal();
        }

        if (_journal is not null)
        {
            Append(_journal);
            if (_replica.Saving(state => state.TryBeginSnapshot(waitsForAll: !HasPaused) ? state.Group : null) is { } group)
            {
                BeginSnapshot(group);
            }
        }
    }

    private bool IsValid()
    {
        (ulong[] group, bool isOutdated, bool isAbandoned) = _replica.Saving(state => (
            state.Group,
            state.HasSuccessor || (state.Group is not [] && state.Others.Exists(other => other.SharesFolder && !state.Group.Contains(other.Said.Journal))),
            state is { IsSaved: false, Group: [var writer, ..] } && state.Others.Exists(other => other.Said.Journal == writer && other.Peer.Connection is null)));
        if (isAbandoned && _folder.GroupOf(_folder.Snapshot).SequenceEqual(group))
        {
            isAbandoned = false;
            _replica.ChangeSaving(state => state.IsSaved = true);
        }

        return !isOutdated && !isAbandoned && _journal!.Length < LongestJournal && _folder.HasAll([_attempt.Id, .. group]);
    }

    private void OpenJournal()
    {
        _attempt = (_attempt.Id + 1, _replica.Clock.Age);
        _journal = new Journal(_folder.Disk, _folder.JournalOf(_attempt.Id), _replica.Clock, _replica.Options.FileKeyring);
        _journal.Create(_replica.Saving(state => state.Epochs.Written = state.Epochs.ToWrite));
        _replica.ChangeSaving(state => state.SetJournal(_attempt.Id));
    }

    private void Append(Journal journal)
    {
        (MapChanges changes, long epoch, Action kept) = _unwritten ??= _replica.Saving(state => state.TakeChanges());
        if (changes.Count > 0 || _replica.Saving(state => state.Epochs.Written != epoch))
        {
            journal.Append(changes, epoch);
        }

        _unwritten = null;
        _replica.ChangeSaving(_ => kept());
    }

    /// <summary>The snapshot gets its own thread, so that writes go on meanwhile.</summary>
    private void BeginSnapshot(ulong[] group)
    {
        _loader.TryLoad(); // an instance without a link with this one may have saved
        if (_failure is null && _replica.Count > 0)
        {
            _log.Try(() => _folder.WriteNote("All instances were stopping, and were killed before the save was finished. Give them more time to stop, or a faster folder."));
        }

        Task<bool> writing = _snapshot = _folder.Disk.RunAsync(
            () => _folder.WriteSnapshot(_replica.Save(), group, () => Interlocked.Increment(ref _progress)), isLong: true);
        writing.GetAwaiter().OnCompleted(_due.Set);
    }

    private void EndSnapshot(Task<bool> ended)
    {
        _snapshot = null;
        if (ended.Exception?.InnerException is { } failure && _journal is not null)
        {
            throw new IOException(SaveLog.Describe(failure), failure);
        }

        if (_journal is not null && ended.Result)
        {
            _failure = null;
            _replica.ChangeSaving(state => state.IsSaved = true);
            _log.Saved(_replica.Name, _replica.Count, _folder.Snapshot, TimeSpan.FromTicks(_replica.Clock.Age - _attempt.Since).TotalSeconds);
        }
    }

    /// <summary>An empty map needs no file, once no instance can write to it.</summary>
    private bool TryLeaveEmpty()
    {
        if (_replica.Hash != 0 || !_replica.Saving(state => state is { HasWriter: false, IsSure: true, MustLook: false }) || !_loader.TryLoad() || _replica.Hash != 0 || _snapshot is not null)
        {
            return false;
        }

        Withdraw();
        _loader.Clear(evenWithoutSnapshot: true);
        _folder.WriteNote(null);
        _failure = null;
        return true;
    }

    private bool TryLeave()
    {
        if (!_replica.Saving(state => state.IsSaved))
        {
            return _failure is not null && _journal is null && _replica.Saving(state => state.Others.Exists(other => other is { Place: JournalPlace.Here, Said.IsSaved: true }));
        }

        _failure = null;
        if (_replica.Saving(state => state.Others.Exists(other => other is { Serves: true, IsClosed: false } && !state.IsInGroup(other))))
        {
            Withdraw(); // that instance saves to another folder, and this one would miss its next writes
            _log.Try(() => _folder.WriteNote("This instance left the saving to one that stopped later."));
        }
        else if (!_replica.Saving(state => state.HasWriter))
        {
            _log.Try(() => _folder.WriteNote(null));
        }

        return true;
    }

    /// <summary>If the journal can be neither written nor deleted, it stays open, and writes wait for it.</summary>
    private void Fail(string reason)
    {
        if (_failure is null)
        {
            _log.Maps.FileNotWritten(_replica.Name, reason, default);
        }

        (_failure, _attempt.Since) = (reason, _replica.Clock.Age);
        _log.Try(Withdraw);
        _log.Try(() => _folder.WriteNote($"The save failed when all instances stopped: {reason}"));
    }

    private void Withdraw()
    {
        if (_journal is not null)
        {
            _folder.Disk.Delete(_folder.JournalOf(_attempt.Id));
            (_journal, _unwritten) = (null, null);
            _replica.ChangeSaving(state => state.SetJournal(0));
        }
    }
}
