using Gossip.Messaging.Quorums;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Connects a map with confirmed writes to its <see cref="Quorum"/>. Compares with the members that the quorum names, tells it the results, and knows
/// until when this copy has every confirmed write. Guarded by <see cref="MapReplica"/>.
/// </summary>
internal sealed class MapPartners(MapState map, Quorum quorum, MapLinks links, MapLoading loading, Changes caughtUp)
{
    private MapLink[]? _links;

    /// <summary>The link of each of the verdict's seats.</summary>
    private MapLink?[] _seated = [];
    private long _verdictUntil;
    private long _currentUntil;
    private bool _isStarted;
    private string? _settledGap;
    private string? _settledUnwitnessedGap;

    /// <summary>The latest verdict under which this copy was current.</summary>
    private Verdict? _served;

    public Quorum Quorum => quorum;

    public FormerPartners Former { get; } = new(map, links);

    public Verdict Verdict { get; private set; } = new();

    /// <summary>Whether the first load is over.</summary>
    public bool MayStart { get; set; }

    /// <summary>A <see cref="MapClock.Age"/>. Can be read from any thread.</summary>
    public long CurrentUntil => Volatile.Read(ref _currentUntil);

    /// <summary>Why this copy is behind, if it is. Can be read from any thread.</summary>
    public string BehindReason => quorum.Verdict.BehindReason ?? Former.BehindReason ?? "This instance was paused, and compares its copy with the others.";

    /// <summary>Whether the verdict has a <see cref="Verdict.Gap"/> that is neither closed nor reported.</summary>
    public bool HasGap => !ReferenceEquals(Verdict.Gap, _settledGap);

    public void CloseGap()
    {
        _settledGap = Verdict.Gap;
        _settledUnwitnessedGap = Verdict.UnwitnessedGap;
    }

    /// <summary>
    /// Says that this copy is served although it may lack writes. If the application has another source for the entries, that has them.
    /// </summary>
    public void ReportGap()
    {
        if (!ReferenceEquals(Verdict.UnwitnessedGap, _settledUnwitnessedGap) && map.Options.AffectsReadiness)
        {
            quorum.Report.MayLackWrites(Verdict.UnwitnessedGap!);
        }

        CloseGap();
    }

    public void Receive(MapLink link, MapMessage message, ref MapReader reader, MapDifferences differences)
    {
        if (message == MapMessage.Answer)
        {
            link.Dialogue.ReceiveAnswer(ref reader);
        }
        else if (_isStarted)
        {
            // What this copy confirms from now on, the comparison may miss. Its writers must know by then that the asker is backed.
            quorum.WaitUntilTold();
            Former.Meet(link.Connection);
            link.Dialogue.ReceiveQuestion(ref reader, differences);
        }
        else
        {
            link.Send(MapWriter.Start(MapMessage.Absent, map.Name).Written);
        }
    }

    /// <inheritdoc cref="MapDialogue.IsDue"/>
    public void AskAll() => Array.ForEach(links.All, link => link.Dialogue.IsDue = true);

    /// <summary>Returns whether a write is confirmed.</summary>
    /// <param name="offer">The <see cref="MapContents.Offers"/> after the write.</param>
    public bool Confirms(long offer)
    {
        Span<bool> has = _seated.Length <= 64 ? stackalloc bool[_seated.Length] : new bool[_seated.Length];
        for (int i = 0; i < has.Length; i++)
        {
            has[i] = _seated[i]?.Dialogue.Has(offer) ?? false;
        }

        return Verdict.Confirms(has) && Former.Have(offer) && map.Clock.Age < _currentUntil;
    }

    /// <summary>Asks and answers what is due, and follows the verdict.</summary>
    public void Pump()
    {
        if (!_isStarted && MayStart && !loading.HasFirst)
        {
            // An earlier comparison would fetch the first member's entries again.
            _isStarted = true;
            quorum.Start();
        }

        Follow();
        TalkWithAll();
        if (Verdict.BehindReason is not null)
        {
            TalkWithAll(); // an answer may have given this copy its majority, which calls for another comparison
        }

        long until = Math.Min(_verdictUntil, Former.Pump(Verdict, _isStarted, loading) ? ToAge(Verdict.RunsUntil) : long.MaxValue);
        until = Former.BehindReason is null ? until : 0;
        long former = Interlocked.Exchange(ref _currentUntil, until);
        map.CurrentUntil = until;
        if (!ReferenceEquals(Verdict, _served) && map.IsCurrent)
        {
            _served = Verdict;
            map.FirstServed ??= map.Now;
            map.History.Coverage!.Serve(Verdict, map.Now);
        }

        if (until != former || Verdict.AwaitsRegistry || map.Withdrawal is not null)
        {
            caughtUp.Announce();
        }

        quorum.Report.Update(Verdict.BehindReason ?? Former.BehindReason, Verdict.Awake);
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
        dialogue.Answer(Verdict.BehindReason is null);
        if (seat.IsStarted && (dialogue.AnsweredTerm is not null || !loading.Holds(link)))
        {
            dialogue.Ask(seat.Term, links);
        }

        if (dialogue.AnsweredTerm is { } term && term > seat.CaughtUpTerm)
        {
            quorum.CatchUp(seat.Peer, term);
        }

        // Writes begin to wait for a member only when they no longer queue behind what it has missed.
        if (seat.NeedsOffer && dialogue.HasCompared && link.HasSentAll)
        {
            quorum.Offer(seat.Peer);
        }
    }

    private void Follow()
    {
        if (!ReferenceEquals(Verdict, quorum.Verdict) || _links != links.All)
        {
            (Verdict, _links) = (quorum.Verdict, links.All);
            _seated = Array.ConvertAll(Verdict.Seats, seat => seat.Peer.Connection is { } connection ? links.Find(connection) : null);
            _verdictUntil = Verdict.CurrentUntil is 0 or long.MaxValue ? Verdict.CurrentUntil : ToAge(Verdict.CurrentUntil);
        }
    }

    /// <summary>The map's clock is read first, so a delay in between makes the result earlier.</summary>
    private long ToAge(long time) => map.Clock.Age + (time - quorum.Now);
}
