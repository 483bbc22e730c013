using Gossip.Messaging.Links;

namespace Gossip.Messaging.Silence;

/// <summary>Another instance in a <see cref="Quorum"/>. Times are ticks of a <see cref="RunningClock"/>. Guarded by <see cref="Leases"/>.</summary>
/// <param name="peer">Its process.</param>
/// <param name="self">The instance of this process.</param>
/// <param name="said">What it has said first.</param>
/// <param name="sharesData">Whether the two have to compare their data before they rely on each other.</param>
internal sealed class Voter(Peer peer, ulong self, Standing said, bool sharesData)
{
    /// <summary>The term in which it began to back this instance.</summary>
    private int _backingTerm;
    private bool _isOffered;

    public Peer Peer => peer;

    public Standing Said { get; private set; } = said;

    /// <summary>
    /// Rises whenever it may have got confirmed writes that are missing here: when it begins to back this instance, when it gets its vote, and with each
    /// connection.
    /// </summary>
    public int Term { get; private set; }

    /// <summary>The term in which the last comparison began that has ended.</summary>
    public int CaughtUpTerm { get; set; } = -1;

    /// <summary>Until then it backs this instance, which has all that it had before.</summary>
    public long SupportsUntil { get; private set; }

    /// <summary>Until then it may count on this instance.</summary>
    public long AwaitedUntil { get; private set; }

    /// <summary>Since when it is known to be paused or to have ended.</summary>
    public long? Stopped { get; private set; }

    /// <summary>Whether it stopped while it supported this instance. It has not gone on without this one, and cannot, so it counts for neither side.</summary>
    public bool IsExcused { get; set; }

    /// <summary>Whether it has a vote, or may get one without this instance's knowledge.</summary>
    public bool IsCounted { get; set; }

    /// <summary>Whether it has ended, and those that remain are known to have what it had.</summary>
    public bool IsDismissed { get; set; }

    /// <summary>Whether it may have stopped counting this instance. Until that is settled, this instance has no vote.</summary>
    public bool MayHaveGoneOn { get; set; }

    /// <inheritdoc cref="Regard.Reached"/>
    public bool IsReached { get; private set; }

    /// <inheritdoc cref="Regard.Backed"/>
    public bool IsBacked { get; private set; }

    /// <summary>Whether its support counts for this instance's side.</summary>
    public bool Votes => Said.Is(OwnState.Voting) && (!sharesData || CaughtUpTerm == Term);

    public bool IsOffered => !sharesData || _isOffered;

    public bool HasEnded => peer.End is PeerEnd.Goodbye or PeerEnd.Crashed || Said.Is(OwnState.Withdrawn);

    /// <summary>
    /// Whether it has ended, and has named all that may have its writes. After a crash that is so unless it had long been out of touch: no newcomer gets
    /// ready without this instance before the membership has given it up.
    /// </summary>
    public bool HasEndedInSight => HasEnded && (peer.End != PeerEnd.Crashed || peer.Contact.Lost < peer.Contact.HeldUntil + (4 * Contact.Lease));

    /// <summary>Whether it is neither waited for nor counted, until it is heard again.</summary>
    public bool IsOut => IsDismissed || peer.Contact.IsGone;

    public bool Supports(long time) => SupportsUntil > time && Stopped is null;

    public void Hear(Standing standing)
    {
        Term += standing.Is(OwnState.Voting) && !Said.Is(OwnState.Voting) ? 1 : 0;
        _backingTerm = standing.Has(self, Regard.Backed) && !Said.Has(self, Regard.Backed) ? ++Term : _backingTerm;
        IsCounted |= standing.Is(OwnState.Voting);
        IsExcused &= !standing.Is(OwnState.Voting);
        Said = standing;
    }

    public void Relink() => (_backingTerm, IsDismissed) = (++Term, false);

    /// <summary>It has all that this instance has, apart from what is on its way.</summary>
    public void Offer() => _isOffered = true;

    /// <summary>Follows the leases of its process.</summary>
    public void Refresh(long now, bool isStarted)
    {
        Contact contact = peer.Contact;
        AwaitedUntil = HasEnded ? 0 : IsBacked ? contact.GrantedUntil : AwaitedUntil;
        SupportsUntil = Said.Has(self, Regard.Backed) && (!sharesData || CaughtUpTerm >= _backingTerm) ? contact.HeldUntil : Math.Min(SupportsUntil, now);
        long? stopped = contact.Paused ?? (!HasEnded ? null : Said.Is(OwnState.Withdrawn) ? Stopped ?? now : contact.Lost);
        IsExcused |= Stopped is null && stopped < SupportsUntil;
        Stopped = stopped;
        _isOffered &= contact.IsInTouch(now);
        IsReached = isStarted && Said.Is(OwnState.Started) && contact.IsInTouch(now) && IsOffered && !HasEnded;
        MayHaveGoneOn &= !Supports(now) && !IsOut;
        IsCounted &= !IsOut;
    }

    public void Back(bool isBacked)
    {
        IsBacked = isBacked;
        if (isBacked)
        {
            (AwaitedUntil, IsCounted, IsExcused) = (peer.Contact.GrantedUntil, true, false);
        }
    }

    public Regard RegardAt(long now) =>
        (!IsCounted ? 0 : IsExcused ? Regard.Excused : Regard.Counted) | (IsReached ? Regard.Reached : 0)
        | (IsBacked ? Regard.Backed : 0) | (AwaitedUntil > now ? Regard.Awaited : 0);
}
