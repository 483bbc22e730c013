using Gossip.Messaging.Calls;
using Gossip.Messaging.Diagnostics;
using Gossip.Messaging.Entries;
using Gossip.Messaging.Majority;
using Gossip.Messaging.Maps;
using Gossip.Messaging.Quorums;

namespace Gossip.Messaging.ConfirmedWrites;

/// <summary>
/// Connects a map with confirmed writes to its <see cref="Quorum"/>. Compares with the members that the quorum names, tells it the results,
/// and knows until when this copy has every confirmed write. Guarded by <see cref="MapReplica"/>.
/// </summary>
internal sealed class MapPartners(MapParts parts, Quorum quorum, Coverage coverage, Changes caughtUp)
{
    private readonly MapState _map = parts.Map;
    private MapLink[]? _links;

    /// <summary>The link of each of the verdict's seats.</summary>
    private MapLink?[] _seated = [];
    private long _verdictUntil;
    private long _currentUntil;
    private bool _isStarted;
    private int? _settledGap;
    private int? _settledUnwitnessedGap;
    private int? _reportedReplacement;

    /// <summary>The latest verdict under which this copy was current.</summary>
    private Verdict? _served;

    public Quorum Quorum => quorum;

    public FormerPartners Former { get; } = new(parts.Map, parts.Links);

    public Verdict Verdict { get; private set; } = new();

    /// <summary>Whether the first load is over.</summary>
    public bool MayStart { get; set; }

    /// <summary>A <see cref="MapClock.Age"/>. Can be read from any thread.</summary>
    public long CurrentUntil => Volatile.Read(ref _currentUntil);

    /// <summary>What this copy waits for from the others, if anything. Can be read from any thread.</summary>
    public Obstacle? Obstacle => quorum.Verdict.Obstacle ?? Former.Obstacle;

    /// <summary>Whether the verdict has a <see cref="Verdict.Gap"/> that is neither closed nor reported.</summary>
    public bool HasGap => Verdict.Gap?.Number != _settledGap;

    public void CloseGap()
    {
        _settledGap = Verdict.Gap?.Number;
        _settledUnwitnessedGap = Verdict.UnwitnessedGap?.Number;
    }

    /// <summary>
    /// Says that this copy is served although it may lack writes. If the application has another source for the entries, that has them.
    /// </summary>
    public void ReportGap()
    {
        if (Verdict.UnwitnessedGap?.Number != _settledUnwitnessedGap && _map.Options.AffectsReadiness)
        {
            quorum.Report.MayLackWrites(Verdict.UnwitnessedGap!.Description);
        }

        CloseGap();
    }

    /// <summary>This copy is current, and has merged a snapshot.</summary>
    public void CoverLoaded() => coverage.Serve(Verdict, _map.Now);

    public void Receive(MapLink link, MapMessage message, ref MapReader reader)
    {
        _map.AssertLocked();
        if (message == MapMessage.Answer)
        {
            link.Dialogue.ReceiveAnswer(ref reader);
        }
        else if (_isStarted)
        {
            // What this copy confirms from now on, the comparison may miss. Its writers must know by then that the asker is backed.
            quorum.WaitUntilTold();
            Former.Meet(link.Connection);
            link.Dialogue.ReceiveQuestion(ref reader, parts.Differences);
        }
        else
        {
            link.Send(MapWriter.Start(MapMessage.Absent, _map.Name).Written);
        }
    }

    /// <inheritdoc cref="MapDialogue.IsDue"/>
    public void AskAll() => Array.ForEach(parts.Links.All, link => link.Dialogue.IsDue = true);

    /// <summary>Returns whether a write is confirmed.</summary>
    /// <param name="offer">The <see cref="MapContents.Offers"/> after the write.</param>
    public bool Confirms(long offer)
    {
        _map.AssertLocked();
        Span<bool> has = _seated.Length <= 64 ? stackalloc bool[_seated.Length] : new bool[_seated.Length];
        for (int i = 0; i < has.Length; i++)
        {
            has[i] = _seated[i]?.Dialogue.Has(offer) ?? false;
        }

        return Verdict.Confirms(has) && Former.Have(offer) && _map.Clock.Age < _currentUntil;
    }

    /// <summary>Asks and answers what is due, and follows the verdict.</summary>
    public void Pump()
    {
        _map.AssertLocked();
        bool isLoaded = MayStart && !parts.Loading.HasFirst;
        if (isLoaded && !_isStarted)
        {
            // An earlier comparison would fetch the first member's entries again.
            _isStarted = true;
            quorum.Start();
        }

        Follow();
        TalkWithAll();
        if (Verdict.Obstacle is not null)
        {
            TalkWithAll(); // an answer may have given this copy its majority, which calls for another comparison
        }

        ReportReplacement();
        Publish(FindCurrentUntil());
        quorum.Report.Update(Verdict.Obstacle ?? Former.Obstacle, Verdict.Awake);
    }

    /// <summary>No snapshot settles this, and others may answer from this copy as soon as they are linked with it.</summary>
    private void ReportReplacement()
    {
        bool isNews = Verdict.Replacement?.Number != _reportedReplacement;
        bool hasCopy = _map.HasServed || _map.Contents.Shared.Count > 0;
        _reportedReplacement = Verdict.Replacement?.Number;
        if (isNews && hasCopy && _map.Options.AffectsReadiness)
        {
            quorum.Report.MayLackWrites(Verdict.Replacement!.Description);
        }
    }

    /// <summary>Members of version 0.3 have no quorum, and can shorten the time that the verdict gives.</summary>
    private long FindCurrentUntil()
    {
        bool pauseLosesWrites = Former.Pump(Verdict, _isStarted, parts.Loading);
        if (Former.Obstacle is not null)
        {
            return 0;
        }

        return pauseLosesWrites ? Math.Min(_verdictUntil, ToAge(Verdict.RunsUntil)) : _verdictUntil;
    }

    /// <summary>Lets readers in until a <see cref="MapClock.Age"/>, and wakes those that wait.</summary>
    private void Publish(long until)
    {
        bool hasChanged = Interlocked.Exchange(ref _currentUntil, until) != until;
        _map.CurrentUntil = until;
        if (!ReferenceEquals(Verdict, _served) && _map.IsCurrent)
        {
            _served = Verdict;
            _map.FirstServed ??= _map.Now;
            coverage.Serve(Verdict, _map.Now);
        }

        bool mayWaitForEver = Verdict.AwaitsRegistry || _map.IsWithdrawn;
        if (hasChanged || mayWaitForEver)
        {
            caughtUp.Announce();
        }
    }

    private void TalkWithAll()
    {
        for (int i = 0; _isStarted && i < _seated.Length; i++)
        {
            if (_seated[i] is { } link)
            {
                Talk(Verdict.Seats[i], link);
            }
        }

        Follow();
    }

    private void Talk(in Seat seat, MapLink link)
    {
        MapDialogue dialogue = link.Dialogue;
        dialogue.Answer(Verdict.Obstacle is null);
        bool waitsForLoad = dialogue.AnsweredTerm is null && parts.Loading.Holds(link);
        if (seat.IsStarted && !waitsForLoad)
        {
            dialogue.Ask(seat.Term, parts.Links);
        }

        if (dialogue.AnsweredTerm is { } term && term > seat.CaughtUpTerm)
        {
            quorum.CatchUp(seat.Peer, term);
        }

        // Writes begin to wait for a member only when they no longer queue behind what it has missed.
        bool hasGotAll = dialogue.HasCompared && link.HasSentAll;
        if (seat.NeedsOffer && hasGotAll)
        {
            quorum.Offer(seat.Peer);
        }
    }

    private void Follow()
    {
        if (!ReferenceEquals(Verdict, quorum.Verdict) || _links != parts.Links.All)
        {
            Verdict = quorum.Verdict;
            _links = parts.Links.All;
            _seated = Array.ConvertAll(Verdict.Seats, LinkOf);
            _verdictUntil = Verdict.CurrentUntil is 0 or long.MaxValue ? Verdict.CurrentUntil : ToAge(Verdict.CurrentUntil);
        }
    }

    private MapLink? LinkOf(Seat seat) => seat.Peer.Connection is { } connection ? parts.Links.Find(connection) : null;

    /// <summary>The map's clock is read first, so a delay in between makes the result earlier.</summary>
    private long ToAge(long time) => _map.Clock.Age + (time - quorum.Now);
}
