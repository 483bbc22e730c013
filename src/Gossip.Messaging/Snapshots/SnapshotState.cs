using System.Diagnostics;
using Gossip.Messaging.ConfirmedWrites;
using Gossip.Messaging.Links;
using Gossip.Messaging.Maps;
using Gossip.Messaging.Quorums;
using Gossip.Scheduling;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// Connects a map to the rules for saving it: <see cref="SnapshotRule"/>, <see cref="Snapshots.Custody"/> and <see cref="KeptWrites"/>. It
/// gives them their facts, and tells the other instances. It has no I/O, which <see cref="SnapshotLoop"/> and <see cref="SnapshotLoader"/>
/// do. The map's lock guards it, so they reach it through <see cref="SnapshotSteps"/> and <see cref="LoadSteps"/>.
/// </summary>
internal sealed class SnapshotState : ISnapshotKeeper
{
    /// <summary>In ticks. An instance can miss another this long before it is behind itself.</summary>
    private const long Notice = 2 * Contact.Lease;

    private const string SparesSave = "This instance is stopping, and the others have saved without it.";
    private const string MissesSave =
        "This instance is stopping, and another that it has lost touch with may have saved to another folder.";

    private readonly Lock _gate;
    private readonly MapState _map;
    private readonly MapLinks _links;
    private readonly MapPartners _partners;
    private readonly MapConfirmations _confirmations;
    private readonly Changes _caughtUp;
    private readonly SnapshotPartners _others = new();
    private readonly SnapshotRule _rule = new();
    private readonly Custody _custody = new();
    private readonly KeptWrites _writes;

    private Verdict _verdict = new();
    private long _lastCurrent;
    private long _behindSince;
    private long _behindUntil;
    private bool _hasEntries;

    /// <summary>Whether the folder had a snapshot of others at the last look, which this instance has left there.</summary>
    private bool _hasSpared;

    /// <summary>Why a snapshot in the folder could not be deleted, and why one in another folder may lack all further writes.</summary>
    private string? _uncleared, _unreached;
    private volatile bool _isEpochAssumed;

    public SnapshotState(KeptMap kept, Changes caughtUp, bool usesEpochs)
    {
        _gate = kept.Gate;
        _map = kept.Map;
        _links = kept.Links;
        _partners = kept.Partners;
        _confirmations = kept.Confirmations;
        _caughtUp = caughtUp;
        Epochs = new Epochs(_others.All, _map.Self) { AreUsed = usesEpochs };
        _writes = new KeptWrites(_map, _rule, _others, Epochs);
    }

    /// <summary>Wakes the <see cref="SnapshotLoop"/>.</summary>
    public Signal Due { get; } = new();

    /// <summary>Wakes the <see cref="EpochRecorder"/>.</summary>
    public Signal RegistryDue { get; } = new();

    public Epochs Epochs { get; }

    public List<SnapshotPartner> Others => _others.All;

    /// <summary>Running, stopping or closed.</summary>
    public SnapshotStage Stage { get; private set; } = SnapshotStage.Running;

    public SnapshotPhase Phase => _rule.Phase;

    public ulong Journal => _rule.Journal;

    public ulong[] Group => _rule.Group;

    public CustodyState Custody => _custody.State;

    /// <inheritdoc cref="Custody.IsNew"/>
    public bool IsNew => _custody.IsNew;

    /// <inheritdoc cref="Custody.MustLook"/>
    public bool MustLook => _custody.MustLook;

    /// <inheritdoc cref="SnapshotStatus.Folder" path="/summary"/>
    public ulong Folder { get; private set; }

    /// <summary>Whether the quorum lets this instance serve.</summary>
    public bool IsCurrent => _map.Clock.Age < _partners.CurrentUntil;

    /// <summary>
    /// Whether it is time to look into the folder. A running instance also looks now and then, for a snapshot that turns up late.
    /// </summary>
    public bool ShouldLook => IsCurrent && Custody != CustodyState.Aside && (MustLook || _uncleared is not null || Stage == SnapshotStage.Running);

    /// <inheritdoc />
    public string? BehindReason => MustLook && IsCurrent && _map.Clock.Age - Volatile.Read(ref _behindUntil) > Contact.Lease
        ? $"This instance waits until it can read {_map.Options.File}{(Epochs.AreUsed ? ", and note its start in the registry" : "")}."
        : null;

    /// <inheritdoc />
    public string? Warning => FolderWarning ?? Assumption;

    /// <summary>What the <see cref="FolderWatch"/> has found.</summary>
    public string? FolderWarning { get; set; }

    /// <inheritdoc cref="SnapshotFacts.HasSuccessor"/>
    public bool HasSuccessor => Stage == SnapshotStage.Running || _others.HaveSuccessor;

    /// <summary>Whether it has entries, and knows of neither a successor nor a complete snapshot of another instance.</summary>
    public bool MayHaveOnlyCopy => _hasEntries && !HasSuccessor && !Others.Exists(HasCurrentSave);

    /// <inheritdoc cref="SnapshotPartners.HaveWitness"/>
    public bool HasWitness => _others.HaveWitness;

    /// <summary>
    /// The epoch that the registry lacks. While all are stopping, this instance's snapshot must have it first, or a kill would leave no
    /// current one.
    /// </summary>
    public long? EpochToRecord => Epochs.Own is var own && own.Recorded < own.Current && IsCurrent
        && (Custody == CustodyState.TakingOver || HasSuccessor || (_rule.IsSaved && Epochs.Written >= own.Current))
        ? own.Current
        : null;

    /// <summary>What this instance has had to assume in order to serve, if anything. Can be read from any thread.</summary>
    public string? Assumption => _isEpochAssumed ? SnapshotLoader.RegistryFailed : null;

    public bool NeedsRegistry => Epochs.AreUsed && (EpochToRecord is not null || Epochs.MayBePassed || (IsCurrent && Epochs.Oldest is null));

    /// <summary>The time of the latest removal that another instance has forgotten.</summary>
    public long ForgottenByOthers => _links.All.Select(link => link.Summary.Forgotten).Append(0).Max();

    /// <summary>Whether every instance that serves has all that this one has loaded.</summary>
    public bool IsConfirmed => _partners.Confirms(_map.Contents.Offers);

    private bool MayServe => IsCurrent && !MustLook;

    public void MoveTo(SnapshotStage stage)
    {
        if (stage <= Stage)
        {
            return;
        }

        if (stage == SnapshotStage.Closed)
        {
            foreach (MapLink link in _links.All.Where(link => link.Connection.Abilities.HasFlag(Abilities.Leases)))
            {
                link.Send(MapWriter.Start(MapMessage.Closed, _map.Name).Written);
            }
        }

        Stage = stage;
        _writes.IsStopping = true;
        Due.Set();
    }

    /// <inheritdoc />
    public void Close() => MoveTo(SnapshotStage.Closed);

    /// <inheritdoc />
    public void Receive(Peer peer, MapMessage type, ref MapReader reader)
    {
        if (type == MapMessage.Saving)
        {
            Hear(peer, SnapshotStatus.Read(ref reader));
        }
        else
        {
            _others.Find(peer).IsClosed = true;
            Due.Set();
        }
    }

    private void Hear(Peer peer, SnapshotStatus status)
    {
        SnapshotPartner other = _others.Find(peer);
        if (Stage != SnapshotStage.Closed)
        {
            Epochs.Hear(status.Epoch); // the others rely on this instance's snapshot to have the epoch that it tells
        }

        other.Hear(status, earlierWrites: () => _confirmations.Await()?.Task);
        _rule.Began(status.Group);
        if (status.IsSaved)
        {
            _rule.Placed(status.Group);
        }

        if (Stage != SnapshotStage.Running || status.Journal != 0 || MustLook || !other.IsFolderCompared)
        {
            Due.Set();
        }
    }

    /// <summary>Returns what the <see cref="SnapshotLoop"/> does next.</summary>
    /// <param name="known">The facts that only the saver knows.</param>
    /// <param name="isPatient">Whether the others still get time to open their journals, and to complete their snapshots.</param>
    public SnapshotStep Next(SnapshotFacts known, bool isPatient)
    {
        List<SnapshotPartner> writersElsewhere = Others.FindAll(other => other is { MayWrite: true, Place: JournalPlace.Elsewhere });
        SnapshotFacts facts = known
            | SnapshotFacts.MayServe.If(MayServe)
            | SnapshotFacts.HasSuccessor.If(HasSuccessor)
            | SnapshotFacts.SparesSave.If(Custody is CustodyState.Aside or CustodyState.Sparing)
            | SnapshotFacts.StaysEmpty.If(_map.Contents.Shared.Hash == 0 && !Others.Exists(other => other.MayWrite))
            | SnapshotFacts.IsHeeded.If(Journal != 0 && _others.Heed(Journal, _verdict))
            | SnapshotFacts.HasTurn.If(_others.GiveTurn(_map.Self, isPatient)
                && !Others.Exists(other => other is { Serves: true, Place: JournalPlace.Unknown }))
            | SnapshotFacts.OtherHasSaved.If(Others.Exists(HasCurrentSave))
            | SnapshotFacts.OtherHasSavedHere.If(Others.Exists(other => HasCurrentSave(other) && other.Place == JournalPlace.Here))
            | SnapshotFacts.WriterIsSavingElsewhere.If(isPatient && writersElsewhere.Exists(other => !other.HasSaved))
            | SnapshotFacts.WriterHasSavedElsewhere.If(writersElsewhere.Exists(other => other.HasSaved));
        return SnapshotRule.Next(Phase, facts);
    }

    /// <inheritdoc cref="SnapshotRule.Opened"/>
    public void Opened(ulong journal)
    {
        Debug.Assert(Journal == 0, "A former journal is withdrawn first, or its save would lack the next writes.");
        _rule.Opened(journal);
        _writes.InJournal = _map.Contents.Offers;
        _map.Contents.Shared.Unsaved = [];
        if (_confirmations.Await() is { } earlier)
        {
            Others.ForEach(other => other.EarlierWrites = earlier.Task);
        }
    }

    /// <summary>This instance begins the snapshot, with the journals in its folder. Returns those.</summary>
    public ulong[] BeginSnapshot()
    {
        _rule.Began([Journal, .. Others.Where(other => other.SharesFolder).Select(other => other.Said.Journal)]);
        Tell();
        return Group;
    }

    /// <inheritdoc cref="SnapshotRule.Placed"/>
    public void Placed(ulong[] group) => _rule.Placed(group);

    /// <inheritdoc cref="SnapshotRule.Withdrew"/>
    public void Withdrew(bool hasFailed)
    {
        if (hasFailed)
        {
            _rule.Failed();
        }
        else
        {
            _rule.Withdrew();
        }

        _writes.JournalFailure = null;
        _map.Contents.Shared.Unsaved = null;
    }

    /// <summary>Takes what the journal lacks.</summary>
    public JournalBatch TakeChanges()
    {
        MapChanges changes = _map.Contents.Shared.Unsaved ?? [];
        _map.Contents.Shared.Unsaved = [];
        long epoch = Math.Max(Epochs.Written, MayServe ? Epochs.ToWrite : 0);
        return new JournalBatch(changes, epoch, _map.Contents.Offers, Others.ConvertAll(other => (other, other.Said.Asked)))
        {
            IsEmpty = changes.Count == 0 && epoch == Epochs.Written,
        };
    }

    /// <summary>The changes are on the disk.</summary>
    public void Appended(JournalBatch batch)
    {
        _writes.InJournal = batch.Offers;
        _writes.JournalFailure = null;
        Epochs.Written = batch.Epoch;
        batch.Askers.ForEach(asker => asker.Other.Kept = asker.Asked);
    }

    /// <summary>The journal has refused changes. It stays, because a complete snapshot may need it.</summary>
    public void AppendFailed(string reason) => _writes.JournalFailure = reason;

    public void NameFolder(ulong id) => Folder = id;

    /// <summary>
    /// Returns whether another's journal is deleted. While all are stopping, that waits until this instance's own snapshot has replaced it.
    /// </summary>
    public bool IsInTheWay(SnapshotPartner other) => MayServe && other.Place == JournalPlace.Here
        && (Stage == SnapshotStage.Running || (_rule.IsSaved && !other.Serves && _writes.AreWaiting && !Group.Contains(other.Said.Journal)));

    /// <inheritdoc cref="Custody.TryTakeOver"/>
    /// <param name="hasFoundSave">Whether the folder has a whole snapshot of others.</param>
    public bool TryTakeOver(bool hasFoundSave)
    {
        bool isLeftToOthers = IsNew && (!_hasEntries || Others.Exists(other => other.Serves || other.Said.Journal != 0));
        return _custody.TryTakeOver(isStopping: Stage != SnapshotStage.Running, hasOnlyCopy: !hasFoundSave && !isLeftToOthers);
    }

    /// <summary>A look into the folder has ended. It counts only if this instance has been current since it began.</summary>
    /// <param name="began">The <see cref="MapClock.Age"/> at its beginning.</param>
    /// <param name="failure">Why a snapshot could not be deleted, if one may be there.</param>
    /// <param name="seesAllSaves">Whether all instances save to this folder.</param>
    public void Looked(long began, string? failure, bool seesAllSaves)
    {
        // While this instance has held the folder, no other can have saved without it.
        _uncleared = MustLook || _uncleared is not null ? failure : null;
        if (MustLook && !IsNew && Stage != SnapshotStage.Running && !seesAllSaves)
        {
            _unreached = MissesSave;
        }

        if (began >= _behindUntil && IsCurrent)
        {
            _custody.Hold();
        }

        _caughtUp.Announce();
    }

    /// <inheritdoc />
    public TaskCompletionSource? Await(TaskCompletionSource? confirmed)
    {
        if (_writes.AreKept(_map.Contents.Offers) && !MustLook)
        {
            return confirmed;
        }

        TaskCompletionSource done = _writes.Add(confirmed?.Task ?? Task.CompletedTask);
        Tell();
        Due.Set();
        return done;
    }

    /// <inheritdoc />
    public void NoteIfBehind()
    {
        long age = _map.Clock.Age;
        if (age < _partners.CurrentUntil)
        {
            _lastCurrent = age;
            return;
        }

        _behindSince = MustLook ? _behindSince : _lastCurrent;
        _custody.FallBehind();
        Volatile.Write(ref _behindUntil, age);
    }

    /// <inheritdoc />
    public void Pump()
    {
        if (!ReferenceEquals(_verdict, _partners.Verdict))
        {
            Follow(_partners.Verdict);
        }

        if (Custody == CustodyState.Returning && IsCurrent && !_hasSpared && !_partners.HasGap && !Others.Exists(IsMissed))
        {
            _custody.Hold();
            _caughtUp.Announce();
        }

        if (_hasEntries != (_map.Contents.Shared.Count > 0) || (IsCurrent && _writes.PassSavesOfEnded()))
        {
            _hasEntries = _map.Contents.Shared.Count > 0;
            Due.Set();
        }

        _isEpochAssumed = Epochs.IsAssumed;
        if (NeedsRegistry)
        {
            RegistryDue.Set();
        }

        _hasSpared = Custody == CustodyState.Sparing || (_hasSpared && Custody == CustodyState.Returning);
        _writes.Obstacle = _hasSpared ? SparesSave : _uncleared ?? _unreached;
        _writes.Pump(mayKeep: !MustLook);
        Tell();
    }

    /// <inheritdoc />
    public void End() => _writes.End();

    private bool HasCurrentSave(SnapshotPartner other) => other.HasSaved && other.Said.Epoch.Current >= Epochs.Own.Current;

    /// <summary>
    /// Returns whether another instance may have saved while this one was behind. One that was excused could not go on without this one.
    /// </summary>
    private bool IsMissed(SnapshotPartner other) => !other.Serves && !other.IsExcused && other.LastServed >= _behindSince - Notice;

    private void Follow(Verdict verdict)
    {
        long age = _map.Clock.Age;
        if (verdict.IsListed && !_verdict.IsListed && !IsNew)
        {
            Epochs.NoteListed();
        }

        _verdict = verdict;
        _others.Follow(verdict, age);
        Others.RemoveAll(other =>
            other.Peer.Connection is null && other.LastServed < age - Notice && !_writes.Binds(other) && !(MustLook && IsMissed(other)));
        if (MustLook && ShouldLook)
        {
            Due.Set();
        }
    }

    private void Tell()
    {
        Debug.Assert(_gate.IsHeldByCurrentThread, "Every change of the state ends here, under the lock of the map.");
        SnapshotStage stage = Custody == CustodyState.Aside ? SnapshotStage.Closed
            : Stage == SnapshotStage.Running && (MustLook || _uncleared is not null) ? SnapshotStage.Looking
            : Stage;
        foreach (MapLink link in _links.All)
        {
            SnapshotPartner other = _others.Find(link.Connection.Peer);
            ulong heeded = other.EarlierWrites is { IsCompleted: false } ? 0 : other.Said.Journal;
            bool asks = other.Place != JournalPlace.None && !other.IsInGroupOf(_rule) && link.Dialogue.HasCompared;
            long asked = asks ? Math.Min(link.Sent, _writes.Latest) : 0;
            var status =
                new SnapshotStatus(stage, Journal, Group, _rule.IsSaved, heeded, asked, other.Kept) { Epoch = Epochs.Own, Folder = Folder };
            if (other.Told != (link.Connection, status) && link.Connection.Abilities.HasFlag(Abilities.Saving))
            {
                other.Told = (link.Connection, status);
                link.Send(status.ToMessage(_map.Name));
            }
        }
    }
}
