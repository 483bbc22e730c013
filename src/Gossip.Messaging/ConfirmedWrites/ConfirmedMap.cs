using Gossip.Messaging.Diagnostics;
using Gossip.Messaging.Entries;
using Gossip.Messaging.Links;
using Gossip.Messaging.Maps;
using Gossip.Messaging.Quorums;
using Gossip.Messaging.Starting;

namespace Gossip.Messaging.ConfirmedWrites;

/// <summary>
/// Makes a map confirm its writes. A copy may be read while its <see cref="Quorum"/> says that it is current: see <see cref="IsBehindAt"/>.
/// A write returns when each instance that may serve has it, and each snapshot that could be loaded: see <see cref="AwaitWrite"/>.
/// </summary>
internal sealed class ConfirmedMap : MapConsistency
{
    private readonly MapParts _parts;
    private readonly Quorum _quorum;
    private readonly MapRoom _room;
    private bool _isOpen;
    private int _lateMeetings;
    private bool? _startedEmpty;

    /// <summary>Whether entries from before an empty start are still to be reported. Members that are joined by hand expect them.</summary>
    private bool _reportsEarlierEntries;

    public ConfirmedMap(MapReplica replica, MapParts parts, Leases leases)
        : base(parts)
    {
        MapState map = parts.Map;
        var coverage = new Coverage();
        Replica = replica;
        _parts = parts;
        _reportsEarlierEntries = leases.Admission.CanBeReplaced && map.Options.AffectsReadiness;
        _quorum = new Quorum(leases, $"the map '{map.Name}'", map.Options.Scope, sharesData: true)
        {
            Capacity = map.Options.MaximumMemory ?? 0,
            Changed = replica.Settle,
        };
        Coverage = new ConfirmedCoverage(map, coverage);
        Partners = new MapPartners(parts, _quorum, coverage, replica.CaughtUp);
        Confirmations = new MapConfirmations(map, Partners);
        _room = new MapRoom(map, Partners, parts.Lifetimes, new MapWithdrawal(parts, Partners, coverage));
    }

    /// <summary>Gives a map that all instances save together its <see cref="Keeper"/>. Called once, before the map has links.</summary>
    public Action<ConfirmedMap>? Keep { get; init; }

    public ISnapshotKeeper? Keeper { get; set; }

    public MapReplica Replica { get; }

    public MapState State => _parts.Map;

    public MapLinks Links => _parts.Links;

    /// <summary>The instances that confirm the writes.</summary>
    public MapPartners Partners { get; }

    /// <summary>The writes that wait for those.</summary>
    public MapConfirmations Confirmations { get; }

    public override MapCoverage Coverage { get; }

    public override Obstacle? Obstacle => ServiceRule.Explain(Observe());

    public override Obstacle? LastingObstacle => ServiceRule.Decide(Observe());

    public override bool AwaitsRegistry => _quorum.Verdict.AwaitsRegistry;

    public override string? Warning => Keeper?.Warning;

    public override long? Capacity => _room.Capacity;

    public override bool? StartedEmpty => _startedEmpty;

    public override bool WouldWaitAlone => !Confirmations.HasWrites;

    public override bool IsBehindAt(long age) => age >= Partners.CurrentUntil || Keeper?.MustLook == true;

    public override TaskCompletionSource? AwaitWrite() => Keeper is null ? Confirmations.Await(isDirect: true) : Keeper.Await();

    public override void Open()
    {
        if (Replica.IsSavedTogether)
        {
            Keep?.Invoke(this);
        }

        _isOpen = true;
        _quorum.Open();
    }

    public override void TakePart() => Partners.MayStart = true;

    public override void Asked(Connection connection) => Partners.Former.Meet(connection);

    public override void Lost(Connection connection) => Partners.Former.Lost(connection);

    public override void Receive(Connection connection, MapMessage message, ref MapReader reader)
    {
        switch (message)
        {
            case MapMessage.Question or MapMessage.Answer:
                Partners.Receive(Links.Require(connection), message, ref reader);
                break;
            case MapMessage.Coverage:
                Links.Require(connection).Coverage.Theirs = ConfirmedWrites.Coverage.Read(ref reader);
                break;
            case MapMessage.Partners:
                Partners.Former.ReceiveNames(connection, ref reader);
                break;
            case MapMessage.Absent:
                Partners.Former.Dismiss(connection);
                break;
            case MapMessage.Closed or MapMessage.Saving:
                Keeper?.Receive(connection.Peer, message, ref reader);
                break;
            default:
                base.Receive(connection, message, ref reader);
                break;
        }
    }

    /// <summary>A copy that has started empty has none of the removals that a returning instance may have missed.</summary>
    public override void Adding(MapLink link, MapEntry entry)
    {
        bool isEarlier = _startedEmpty == true && !entry.IsRemoval && entry.Stamp.Time < State.FirstServed - Contact.Lease;
        if (isEarlier && _reportsEarlierEntries && link.Dialogue.AnsweredTerm is null)
        {
            _reportsEarlierEntries = false;
            _quorum.Report.MayLackWrites($"It has started empty, and {link.Connection.Member.Name} now brings entries from before that.");
        }
    }

    public override void DiscardedOwnWrite() => Confirmations.Fail();

    public override void Maintain() => Partners.AskAll();

    public override void MakeRoom()
    {
        if (_isOpen)
        {
            _room.Check();
        }
    }

    /// <summary>The order matters: each step needs the result of the one before.</summary>
    public override void Follow()
    {
        State.AssertLocked();
        if (!_isOpen)
        {
            return;
        }

        // 1. The keeper and the precondition note that this copy has been behind, before a new verdict lets readers in again.
        Keeper?.NoteIfBehind();
        RepeatPrecondition();

        // 2. The answers of the others give the new verdict, and that ends the writes which it confirms.
        Partners.Pump();
        Confirmations.Pump();

        // 3. A confirmed write may still have to wait for a journal.
        Keeper?.Pump();

        // 4. A copy that has just begun to serve says so if it may lack writes.
        bool hasNews = Partners.HasGap || _startedEmpty is null;
        if (hasNews && !Replica.IsBehind)
        {
            _startedEmpty ??= Replica.Count == 0;
            Partners.ReportGap();
        }
    }

    public override void Close() => Keeper?.Close();

    public override void End()
    {
        Confirmations.End();
        Keeper?.End();
    }

    /// <summary>The precondition may no longer hold for instances that have served without this one.</summary>
    private void RepeatPrecondition()
    {
        if (State.Options.Precondition?.IsDueAfterAbsence is not { } isDueAfterAbsence)
        {
            return;
        }

        int lateMeetings = _quorum.LateMeetings;
        if (lateMeetings != _lateMeetings || (isDueAfterAbsence() && Replica.IsBehind))
        {
            _lateMeetings = lateMeetings;
            Replica.RequireAgain();
        }
    }

    /// <summary>Can be called from any thread.</summary>
    private MapFacts Observe() => new()
    {
        Precondition = Replica.UnmetPrecondition?.Reason,
        IsBehind = Replica.IsBehind,
        OfFolder = Keeper?.Obstacle,
        OfPartners = Partners.Obstacle,
        Reported = _quorum.Report.Reason,
    };
}
