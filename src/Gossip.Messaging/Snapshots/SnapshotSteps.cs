using Gossip.Messaging.Maps;
using Gossip.Scheduling;

namespace Gossip.Messaging.Snapshots;

/// <summary>What the <see cref="SnapshotLoop"/> asks of the <see cref="SnapshotState"/>, and tells it. Each call takes the lock.</summary>
internal sealed class SnapshotSteps(SnapshotState state, KeptMap map)
{
    private bool _isGivenUp;

    /// <inheritdoc cref="SnapshotState.Due"/>
    public Signal Due => state.Due;

    /// <inheritdoc cref="SnapshotState.Assumption"/>
    public string? Assumption => state.Assumption;

    /// <inheritdoc cref="SnapshotState.FolderWarning"/>
    public void Warn(string? warning) => state.FolderWarning = warning;

    public SnapshotProgress GetProgress()
    {
        lock (map.Gate)
        {
            return new SnapshotProgress
            {
                IsRunning = state.Stage == SnapshotStage.Running,
                Phase = state.Phase,
                Group = state.Group,
                MustLook = state.MustLook,
                ShouldLook = state.ShouldLook,
                IsCurrent = state.IsCurrent,
                HasChangedNothing = state is { Custody: CustodyState.New, IsCurrent: false },
                MayHaveOnlyCopy = state.MayHaveOnlyCopy,
                IsAlone = state.Others.TrueForAll(other => other.Peer.Connection is null),
                OtherHasSaved = state.Others.Exists(other => other.HasSaved),
                IsWriter = state.Group is [] || state.Group[0] == state.Journal,
                HasLostMember = state.Others.Exists(other => state.Group.Contains(other.FormerJournal)),
                HasLostWriter = state is { Phase: SnapshotPhase.Writing, Group: [var writer, ..] }
                    && state.Others.Exists(other => other.Said.Journal == writer && other.Peer.Connection is null),
            };
        }
    }

    /// <summary>This instance has begun to stop. If all have, the map is saved.</summary>
    public void Drain()
    {
        lock (map.Gate)
        {
            state.MoveTo(SnapshotStage.Stopping);
            map.Pump();
        }
    }

    /// <summary>Returns the next step. After a failure and a pause, it tries again unless another saves to this folder.</summary>
    public SnapshotStep Next(SnapshotFacts known, bool hasPaused, bool isPatient)
    {
        lock (map.Gate)
        {
            bool mayTryAgain = hasPaused && !state.Others.Exists(other => other.SharesFolder);
            return state.Next(known | SnapshotFacts.MayTryAgain.If(mayTryAgain), isPatient);
        }
    }

    /// <summary>Returns whether this instance can end without touching the folder.</summary>
    public bool HasNothingToDo()
    {
        lock (map.Gate)
        {
            return state.Journal == 0 && state.Next(SnapshotFacts.IsEnding, isPatient: false) == SnapshotStep.End;
        }
    }

    /// <summary>Returns the epoch for a new journal.</summary>
    public long BeginJournal()
    {
        lock (map.Gate)
        {
            state.Epochs.Written = state.Epochs.ToWrite;
            return state.Epochs.Written;
        }
    }

    /// <inheritdoc cref="SnapshotState.Opened"/>
    public void Opened(ulong journal)
    {
        lock (map.Gate)
        {
            state.Opened(journal);
            map.Pump();
        }
    }

    /// <inheritdoc cref="SnapshotState.TakeChanges"/>
    public JournalBatch TakeChanges()
    {
        lock (map.Gate)
        {
            return state.TakeChanges();
        }
    }

    /// <inheritdoc cref="SnapshotState.Appended"/>
    public void Appended(JournalBatch batch)
    {
        lock (map.Gate)
        {
            state.Appended(batch);
            map.Pump();
        }
    }

    /// <inheritdoc cref="SnapshotState.AppendFailed"/>
    public void AppendFailed(string reason)
    {
        lock (map.Gate)
        {
            state.AppendFailed(reason);
            map.Pump();
        }
    }

    /// <summary>Returns the journals of a snapshot that begins now; <see langword="null"/> after <see cref="GiveUp"/>.</summary>
    public ulong[]? TryBeginSnapshot()
    {
        lock (map.Gate)
        {
            return _isGivenUp ? null : state.BeginSnapshot();
        }
    }

    /// <summary>No further snapshot begins. Returns how far the present one is.</summary>
    public SnapshotPhase GiveUp()
    {
        lock (map.Gate)
        {
            _isGivenUp = true;
            return state.Phase;
        }
    }

    /// <inheritdoc cref="SnapshotState.Placed"/>
    public void Placed(ulong[] group)
    {
        lock (map.Gate)
        {
            state.Placed(group);
            map.Pump();
        }
    }

    /// <inheritdoc cref="SnapshotState.Withdrew"/>
    public void Withdrew(bool hasFailed)
    {
        lock (map.Gate)
        {
            state.Withdrew(hasFailed);
            map.Pump();
        }
    }
}

/// <summary>How far a snapshot is, at one moment.</summary>
internal readonly record struct SnapshotProgress
{
    /// <summary>Whether this instance has not begun to stop.</summary>
    public bool IsRunning { get; init; }

    public SnapshotPhase Phase { get; init; }

    /// <inheritdoc cref="SnapshotRule.Group"/>
    public ulong[] Group { get; init; }

    /// <inheritdoc cref="Custody.MustLook"/>
    public bool MustLook { get; init; }

    /// <inheritdoc cref="SnapshotState.ShouldLook"/>
    public bool ShouldLook { get; init; }

    /// <inheritdoc cref="SnapshotState.IsCurrent"/>
    public bool IsCurrent { get; init; }

    /// <summary>Whether it has changed neither the map nor the folder, and is not about to.</summary>
    public bool HasChangedNothing { get; init; }

    /// <inheritdoc cref="SnapshotState.MayHaveOnlyCopy"/>
    public bool MayHaveOnlyCopy { get; init; }

    /// <summary>Whether it is linked with no other instance that has the map.</summary>
    public bool IsAlone { get; init; }

    public bool OtherHasSaved { get; init; }

    /// <summary>Whether no other instance writes its snapshot.</summary>
    public bool IsWriter { get; init; }

    /// <summary>Whether another instance has given up a journal that the snapshot needs.</summary>
    public bool HasLostMember { get; init; }

    /// <summary>Whether the link has ended with the instance that is writing the snapshot.</summary>
    public bool HasLostWriter { get; init; }
}
