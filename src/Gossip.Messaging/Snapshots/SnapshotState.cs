using System.Diagnostics;
using Gossip.Messaging.ConfirmedWrites;
using Gossip.Messaging.Entries;
using Gossip.Messaging.Links;
using Gossip.Messaging.Majority;
using Gossip.Messaging.Maps;
using Gossip.Scheduling;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// Connects a map to the rules for its snapshot: <see cref="SnapshotRule"/>, <see cref="Snapshots.Custody"/> and <see cref="KeptWrites"/>.
/// It gives them their facts, and tells the other instances. It has no I/O: the <see cref="LoadPlan"/> and the <see cref="WritePlan"/>
/// report what was done. Guarded by <see cref="MapReplica"/>.
/// </summary>
internal sealed partial class SnapshotState : ISnapshotKeeper
{
    /// <summary>In ticks. An instance can miss another this long before it is behind itself.</summary>
    private const long Notice = 2 * Contact.Lease;

    private const string SparesSnapshot = "This instance is stopping, and the others have saved without it.";
    private const string MissesSnapshot =
        "This instance is stopping, and another that it has lost touch with may have saved to another folder.";

    private readonly MapReplica _replica;
    private readonly MapState _map;
    private readonly MapLinks _links;
    private readonly MapPartners _partners;
    private readonly MapConfirmations _confirmations;
    private readonly SnapshotPartners _others = new();
    private readonly SnapshotRule _rule = new();
    private readonly Custody _custody = new();
    private readonly KeptWrites _writes;

    private Verdict _verdict = new();
    private long _lastCurrent;
    private long _behindSince;
    private long _behindUntil;
    private volatile int _pulse;
    private bool _hasEntries;
    private LoadState _furthestHeard;

    /// <summary>Whether the folder had a snapshot of others at the last look, which this instance has left there.</summary>
    private bool _hasSpared;

    /// <summary>The journals of the snapshot that this instance has last taken over.</summary>
    private ulong[] _takenOver = [];

    /// <summary>Why a snapshot in the folder could not be deleted.</summary>
    private string? _uncleared;

    /// <summary>Why a snapshot in another folder may lack all further writes.</summary>
    private string? _unreached;
    private volatile bool _isEpochAssumed;

    public SnapshotState(ConfirmedMap map, bool usesEpochs)
    {
        _replica = map.Replica;
        _map = map.State;
        _links = map.Links;
        _partners = map.Partners;
        _confirmations = map.Confirmations;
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

    /// <summary>The <see cref="MapClock.Age"/> at which this instance began to stop.</summary>
    public long? StopBegan { get; private set; }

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

    /// <summary>Without a registry, nothing tells an old snapshot in another folder from a current one.</summary>
    public bool HasRegistry { get; init; }

    /// <summary>What the <see cref="FolderWatch"/> has found. Can be set from any thread.</summary>
    public string? FolderWarning { get; set; }

    /// <summary>Whether this instance is deleting the snapshot in its folder.</summary>
    public bool IsDeleting { get; set; }

    /// <summary>How far this instance is with the snapshot in its folder.</summary>
    public LoadStatus Load { get; set; } = new(LoadState.Pending);

    public void MoveTo(SnapshotStage stage)
    {
        _map.AssertLocked();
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
        StopBegan ??= _map.Clock.Age;
        _writes.IsStopping = true;
        Due.Set();
    }

    /// <inheritdoc />
    public void Close() => MoveTo(SnapshotStage.Closed);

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
        return Group;
    }

    /// <inheritdoc cref="SnapshotRule.Placed"/>
    public void Placed(ulong[] group) => _rule.Placed(group);

    /// <inheritdoc cref="SnapshotRule.Replaced"/>
    public void Replaced(ulong[] group) => _rule.Replaced(group);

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
        _map.AssertLocked();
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

    /// <summary>Ends the writes that a change has settled, for a plan that has to know the result before it goes on.</summary>
    public void Settle() => _replica.Settle();

    /// <summary>The load advances. Can be called from any thread.</summary>
    public void NotePulse() => _pulse = (int)(_map.Clock.Age / TimeSpan.TicksPerSecond);

    /// <summary>This copy has all entries of a snapshot.</summary>
    public void Merged(long epoch)
    {
        _partners.CoverLoaded();
        if (Stage != SnapshotStage.Closed)
        {
            Epochs.NoteLoaded(epoch);
        }
    }

    /// <summary>The registry has this epoch.</summary>
    /// <returns>
    /// The epoch to record, in the same step: one that began in between would not have been compared with the registry's. Also whether
    /// this instance serves although others have served without it.
    /// </returns>
    public (long? Due, bool IsPassed) ReadEpoch(long latest)
    {
        _map.AssertLocked();
        bool isPassed = Epochs.Read(latest) && !MustLook;
        Due.Set();
        return (EpochToRecord, isPassed);
    }

    public void RecordedEpoch(long epoch)
    {
        _map.AssertLocked();
        Epochs.Record(epoch);
        Due.Set();
    }

    /// <inheritdoc cref="Custody.TryTakeOver"/>
    /// <param name="hasFoundSnapshot">Whether the folder has a whole snapshot of others.</param>
    public bool TryTakeOver(bool hasFoundSnapshot)
    {
        _map.AssertLocked();
        if (!IsRunning && Load.State == LoadState.Delivered)
        {
            Tell(); // once it stands aside, it no longer tells of its load
        }

        bool otherMaySave = Others.Exists(other => other.Serves || other.Said.Journal != 0);
        bool isLeftToOthers = IsNew && (!_hasEntries || otherMaySave);
        return _custody.TryTakeOver(isStopping: !IsRunning, hasOnlyCopy: !hasFoundSnapshot && !isLeftToOthers);
    }

    /// <summary>This instance has deleted the snapshot that names these journals.</summary>
    public void TookOver(ulong[] group) => _takenOver = group;

    /// <summary>A look into the folder has ended, and this instance has been current since it began.</summary>
    /// <param name="hasLoaded">Whether it has got a snapshot, which has the writes of the instances that it has outlived.</param>
    /// <param name="failure">Why a snapshot could not be deleted, if one may be there.</param>
    /// <param name="seesAllSnapshots">Whether all instances save to this folder.</param>
    public void Looked(bool hasLoaded, string? failure, bool seesAllSnapshots)
    {
        // While this instance has held the folder, no other can have saved without it.
        _uncleared = HasToLook ? failure : null;
        bool hasReturned = MustLook && !IsNew;
        bool mayMissSnapshot = hasReturned && !seesAllSnapshots;
        if (mayMissSnapshot && !IsRunning)
        {
            _unreached = MissesSnapshot;
        }

        if (hasLoaded && MustLook)
        {
            _partners.CloseGap();
        }

        Hold();
    }

    /// <inheritdoc />
    public TaskCompletionSource? Await()
    {
        if (_writes.AreKept(_map.Contents.Offers) && !MustLook)
        {
            return _confirmations.Await(isDirect: true);
        }

        TaskCompletionSource done = Completions.New();
        _writes.Add(_confirmations.Await()?.Task ?? Task.CompletedTask, done);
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

        if (!MustLook)
        {
            _behindSince = _lastCurrent;
            Load = new LoadStatus(LoadState.Pending);

            // Others can now save without this instance, and so without the writes that are under way.
            _confirmations.HandOver(_writes.Add);
        }

        _custody.FallBehind();
        Epochs.FallBehind();
        Volatile.Write(ref _behindUntil, age);
    }

    /// <inheritdoc />
    public void Pump()
    {
        if (!ReferenceEquals(_verdict, _partners.Verdict))
        {
            Follow(_partners.Verdict);
        }

        bool isBack = Custody == CustodyState.Returning && IsCurrent;
        if (isBack && !MayHaveMissedSnapshot())
        {
            Hold();
        }

        bool hasEntries = _map.Contents.Shared.Count > 0;
        if (_hasEntries != hasEntries)
        {
            _hasEntries = hasEntries;
            Due.Set();
        }
        else if (IsCurrent && _writes.PassSnapshotsOfEnded())
        {
            Due.Set();
        }

        _isEpochAssumed = Epochs.IsAssumed;
        if (NeedsRegistry)
        {
            RegistryDue.Set();
        }

        if (Custody != CustodyState.Returning)
        {
            _hasSpared = Custody == CustodyState.Sparing;
        }

        _writes.Obstacle = _hasSpared ? SparesSnapshot : _uncleared ?? _unreached;
        _writes.Pump(mayKeep: !MustLook);
        Tell();
    }

    /// <inheritdoc />
    public void End() => _writes.End();

    /// <summary>Readers need no lock, so all that they must not miss comes first.</summary>
    private void Hold()
    {
        if (Custody != CustodyState.Aside)
        {
            _map.Contents.EndPreview();
            _partners.ReportGap();
        }

        _custody.Hold();
        _replica.CaughtUp.Announce();
    }

    private bool MayHaveMissedSnapshot()
    {
        bool mayLackWrites = _hasSpared || _partners.HasGap;
        return mayLackWrites || Others.Exists(IsMissed);
    }

    private void Follow(Verdict verdict)
    {
        long age = _map.Clock.Age;
        bool isListedAgain = verdict.IsListed && !_verdict.IsListed;
        if (isListedAgain && !IsNew)
        {
            Epochs.NoteListed();
        }

        _verdict = verdict;
        _others.Follow(verdict, age);
        Others.RemoveAll(other => IsGone(other, age) && !IsStillNeeded(other));
        if (MustLook && ShouldLook)
        {
            Due.Set();
        }
    }

    private static bool IsGone(SnapshotPartner other, long age) => other.Peer.Connection is null && other.LastServed < age - Notice;

    private bool IsStillNeeded(SnapshotPartner other)
    {
        // Until this instance takes over, its entries are safe in the other's snapshot.
        bool keepsEntries = Custody == CustodyState.New && HasCurrentSnapshot(other);
        bool mayHaveSavedUnseen = MustLook && IsMissed(other);
        return _writes.Binds(other) || keepsEntries || mayHaveSavedUnseen;
    }
}
