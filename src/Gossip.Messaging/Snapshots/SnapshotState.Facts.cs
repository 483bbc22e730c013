using Gossip.Messaging.Diagnostics;
using Gossip.Messaging.Starting;

namespace Gossip.Messaging.Snapshots;

/// <content>What the rules and the plans ask. Nothing here changes the state.</content>
internal sealed partial class SnapshotState
{
    /// <summary>Whether the quorum lets this instance serve.</summary>
    public bool IsCurrent => _map.Clock.Age < _partners.CurrentUntil;

    /// <summary>
    /// Whether it is time to look into the folder. A running instance also looks now and then, for a snapshot that turns up late.
    /// </summary>
    public bool ShouldLook
    {
        get
        {
            bool mayLook = IsCurrent && Custody != CustodyState.Aside;
            return mayLook && (HasToLook || IsRunning);
        }
    }

    /// <inheritdoc />
    public Obstacle? Obstacle => ServiceRule.Decide(new FolderFacts(_map.Options.File, Epochs.AreUsed)
    {
        MustLook = MustLook,
        IsCurrent = IsCurrent,
        Waited = _map.Clock.Age - Volatile.Read(ref _behindUntil),
    });

    /// <inheritdoc />
    public string? Warning => FolderWarning ?? Assumption;

    /// <summary>What this instance has had to assume in order to serve, if anything. Can be read from any thread.</summary>
    public string? Assumption => _isEpochAssumed ? TakeoverPlan.RegistryFailed : null;

    /// <summary>Whether the <see cref="EpochRecorder"/> has work.</summary>
    public bool NeedsRegistry
    {
        get
        {
            if (!Epochs.AreUsed)
            {
                return false;
            }

            bool mustRead = Epochs.MayBePassed || (IsCurrent && Epochs.Oldest is null);
            return mustRead || EpochToRecord is not null;
        }
    }

    /// <summary>Whether this instance can end without touching the folder.</summary>
    public bool HasNothingToDo
    {
        get
        {
            // It may be deleting the very snapshot that another instance tells of.
            bool isTakingOver = Custody == CustodyState.TakingOver || IsDeleting;
            bool mustFinishTakeover = isTakingOver && !HasSuccessor;
            return Journal == 0 && !mustFinishTakeover && Next(SnapshotFacts.IsEnding, isPatient: false) == SnapshotStep.End;
        }
    }

    public LoadFacts LoadFacts
    {
        get
        {
            _map.AssertLocked();
            return new LoadFacts
            {
                Now = _map.Clock.Age,
                CurrentSince = IsCurrent ? _behindUntil : null,
                IsConfirmed = _partners.Confirms(_map.Contents.Offers),
                Loaders = _others.FindLoaders(_map.Self, _map.Clock.Age, _behindUntil),
                Stage = Stage,
                Journal = Journal,
                IsNew = IsNew,
                MustLook = MustLook,
                HasWitness = _others.HaveWitness,
                StandsAside = Custody == CustodyState.New && !IsRunning && !LoadsForOthers,
                OtherHasLooked = Others.Exists(HasLooked),
                ForgottenByOthers = _links.All.Select(link => link.Summary.Forgotten).Append(0).Max(),
                UsesEpochs = Epochs.AreUsed,
                OldestEpoch = Epochs.Oldest,
                RecordedEpoch = Epochs.Own.Recorded,
                IsEpochUnread = Epochs.IsUnread,
            };
        }
    }

    public SnapshotProgress Progress
    {
        get
        {
            _map.AssertLocked();
            return new SnapshotProgress
            {
                Phase = Phase,
                Group = Group,
                MayServe = MayServe,
                HasChangedNothing = Custody == CustodyState.New && (!IsCurrent || Load.State == LoadState.Reading),
                MayHaveOnlyCopy = MayHaveOnlyCopy,
                IsAlone = Others.TrueForAll(other => other.Peer.Connection is null),
                IsWriter = Group is [] || Group[0] == Journal,
                HasLostMember = Others.Exists(other => Group.Contains(other.FormerJournal)),
                HasLostWriter = Phase == SnapshotPhase.Writing && Others.Exists(IsLostWriter),
            };
        }
    }

    /// <summary>Whether it has entries, and knows of neither a successor nor a complete snapshot of another instance.</summary>
    public bool MayHaveOnlyCopy => _hasEntries && !IsKeptByOthers;

    /// <summary>Whether its stop waits for its load, because another instance needs the entries.</summary>
    public bool OwesEntries => LoadsForOthers && Load.State is >= LoadState.Pending and < LoadState.Delivered;

    /// <summary>Whether another instance has told of a snapshot, and none has said that its supporters have the entries.</summary>
    public bool AwaitsDelivery => _furthestHeard is >= LoadState.Queued and < LoadState.Delivered;

    private bool LoadsForOthers => Custody == CustodyState.New && Others.Exists(LacksSnapshot);

    private bool IsKeptByOthers => HasSuccessor || Others.Exists(HasCurrentSnapshot);

    private bool IsRunning => Stage == SnapshotStage.Running;

    private bool MayServe => IsCurrent && !MustLook;

    /// <summary>Whether the folder may have a snapshot that this instance has not taken over, or could not delete.</summary>
    private bool HasToLook => MustLook || _uncleared is not null;

    /// <inheritdoc cref="SnapshotFacts.HasSuccessor"/>
    private bool HasSuccessor => IsRunning || _others.HaveSuccessor;

    /// <summary>
    /// The epoch that the registry lacks. While all are stopping, this instance's snapshot must have it first, or a kill would leave no
    /// current one.
    /// </summary>
    private long? EpochToRecord
    {
        get
        {
            EpochStatus own = Epochs.Own;
            if (own.Recorded >= own.Current || !IsCurrent)
            {
                return null;
            }

            bool goesOnServing = Custody == CustodyState.TakingOver || HasSuccessor;
            bool isInSnapshot = _rule.IsSaved && Epochs.Written >= own.Current;
            return goesOnServing || isInSnapshot ? own.Current : null;
        }
    }

    /// <summary>Returns whether this instance has been current all along since a <see cref="Entries.MapClock.Age"/>.</summary>
    public bool IsCurrentSince(long age) => age >= _behindUntil && IsCurrent;

    /// <summary>Returns the step that the <see cref="SnapshotRule"/> asks for.</summary>
    /// <param name="known">The facts that only the <see cref="WritePlan"/> knows.</param>
    /// <param name="isPatient">Whether the others still get time to open their journals, and to complete their snapshots.</param>
    public SnapshotStep Next(SnapshotFacts known, bool isPatient)
    {
        _map.AssertLocked();
        List<SnapshotPartner> writersElsewhere = Others.FindAll(WritesElsewhere);
        bool knowsAllPlaces = !Others.Exists(other => other is { Serves: true, Place: JournalPlace.Unknown });
        bool otherMayWrite = Others.Exists(other => other.MayWrite);
        SnapshotFacts facts = known
            | SnapshotFacts.MayServe.If(MayServe)
            | SnapshotFacts.HasSuccessor.If(HasSuccessor)
            | SnapshotFacts.SparesSnapshot.If(Custody is CustodyState.Aside or CustodyState.Sparing)
            | SnapshotFacts.StaysEmpty.If(_map.Contents.Shared.Hash == 0 && !otherMayWrite)
            | SnapshotFacts.AreAllClosed.If(Stage == SnapshotStage.Closed && !otherMayWrite)
            | SnapshotFacts.IsHeeded.If(Journal != 0 && _others.Heed(Journal, _verdict))
            | SnapshotFacts.HasTurn.If(knowsAllPlaces && _others.GiveTurn(_map.Self, isPatient))
            | SnapshotFacts.OtherHasSaved.If(Others.Exists(HasCurrentSnapshot))
            | SnapshotFacts.OtherHasSavedHere.If(Others.Exists(other => HasCurrentSnapshot(other) && other.Place == JournalPlace.Here))
            | SnapshotFacts.WriterIsSavingElsewhere.If(isPatient && writersElsewhere.Exists(other => !other.HasSaved))
            | SnapshotFacts.WriterHasSavedElsewhere.If(writersElsewhere.Exists(HasSnapshot));
        return SnapshotRule.Next(Phase, facts);
    }

    /// <summary>
    /// Returns whether another's journal is deleted. While all are stopping, that waits until this instance's own snapshot has replaced it.
    /// </summary>
    public bool IsInTheWay(SnapshotPartner other)
    {
        if (!MayServe || other.Place != JournalPlace.Here)
        {
            return false;
        }

        bool isReplaced = _rule.IsSaved && !Group.Contains(other.Said.Journal);
        bool holdsUpWrites = !other.Serves && _writes.AreWaiting;
        return IsRunning || (isReplaced && holdsUpWrites);
    }

    /// <summary>A network share may show a journal late. One that the same snapshot names is in this folder all the same.</summary>
    private bool WritesElsewhere(SnapshotPartner other) =>
        other is { MayWrite: true, Place: JournalPlace.Elsewhere } && !other.IsInGroupOf(_rule);

    /// <summary>Returns whether a linked instance will serve, and has not found this one's snapshot in its own folder.</summary>
    private bool LacksSnapshot(SnapshotPartner other)
    {
        ulong found = other.Said.Load.Snapshot;
        bool mayBeSame = found != 0 && (Load.Snapshot == 0 || Load.Snapshot == found);
        bool isStarting = other.Said.Stage is SnapshotStage.Unknown or SnapshotStage.Looking;
        bool mayServePart = other.Said.Stage == SnapshotStage.Running && Load.Snapshot != 0;
        return other.Peer.Connection is not null && !mayBeSame && (isStarting || mayServePart);
    }

    private static bool HasLooked(SnapshotPartner other) =>
        other is { Serves: true, Said: { Stage: not SnapshotStage.Looking, Load.State: LoadState.Idle } };

    private bool IsLostWriter(SnapshotPartner other) => other.Peer.Connection is null && other.Said.Journal == Group[0];

    /// <summary>An instance that cannot read the folder goes on telling of a snapshot that this one has deleted.</summary>
    private bool HasSnapshot(SnapshotPartner other) => other.HasSaved && !_takenOver.Contains(other.Said.Journal);

    private bool HasCurrentSnapshot(SnapshotPartner other) => HasSnapshot(other) && other.Said.Epoch.Current >= Epochs.Own.Current;

    /// <summary>
    /// Returns whether another instance may have saved while this one was behind. One that was excused could not go on without this one.
    /// </summary>
    private bool IsMissed(SnapshotPartner other) =>
        other is { Serves: false, IsExcused: false } && other.LastServed >= _behindSince - Notice;
}
