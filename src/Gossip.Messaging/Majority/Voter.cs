using Gossip.Messaging.Links;

namespace Gossip.Messaging.Majority;

/// <summary>
/// What the <see cref="MajorityRule"/> knows of another instance. Only this class changes its <see cref="State"/>. The words in brackets name conditions
/// of Quorum.pml.
/// </summary>
/// <remarks>
/// An instance <i>backs</i> another by saying so in its <see cref="Status"/>, and then <i>awaits</i> it for each write until its last lease has ended. It
/// <i>supports</i> the other while that holds such a lease, and has compared its copy with it since the backing began.
/// </remarks>
/// <param name="instance">Its process.</param>
/// <param name="self">This process.</param>
/// <param name="said">What it has said first.</param>
/// <param name="sharesData">Whether the two have copies to compare.</param>
internal sealed class Voter(ulong instance, ulong self, Status said, bool sharesData)
{
    /// <summary>The term in which it began to back this instance.</summary>
    private int _backingTerm;
    private long _stoppedAt;
    private Link _link;

    /// <summary>What this instance does for it. Each step includes the earlier ones.</summary>
    private enum Link
    {
        None,
        Offered,
        Reached,
        Backed,
    }

    public ulong Instance => instance;

    /// <summary>The earliest decides a tie.</summary>
    public Birth Birth { get; private set; } = said.Birth.WithoutDrain();

    public VoterState State { get; private set; }

    public Status Said { get; private set; } = said;

    /// <summary>The other instances that it awaits, by what it has said.</summary>
    public ulong[] Awaits { get; private set; } = FindAwaited(said, self);

    public Observation Seen { get; private set; }

    /// <summary>Rises whenever this instance has to compare its copy with it again.</summary>
    public int Term { get; private set; }

    /// <summary>The term in which the last comparison began that has ended.</summary>
    public int CaughtUpTerm { get; private set; } = -1;

    public long SupportsUntil { get; private set; }

    public long AwaitedUntil { get; private set; }

    /// <summary>Whether it is a reason for <see cref="VoteState.Suspended"/>.</summary>
    public bool MayHaveGoneOn { get; private set; }

    /// <summary>Whether it is a reason for <see cref="VoteState.Suspended"/>, for a moment after a stall. [StallChecksLinks]</summary>
    public bool IsUnchecked => Seen.MayHaveLostLink && !HasEnded && !IsOut;

    /// <summary>Whether it may take this instance for ended. This one does not serve until it has its support again.</summary>
    public bool IsYieldedTo { get; private set; }

    /// <summary>
    /// Whether it may have held this instance's lease since that began to drain. Only then can it count this one as the youngest.
    /// </summary>
    public bool MayKnowOfDrain { get; private set; }

    /// <summary>
    /// Whether it has said that it serves, since this process was last paused. What it said before may be long out of date.
    /// </summary>
    public bool HasServedSincePause { get; private set; }

    /// <summary>Whether it is known to have served at any time.</summary>
    public bool HasServed { get; private set; }

    public bool IsCaughtUp => !sharesData || CaughtUpTerm == Term;

    public bool IsOffered => !sharesData || _link >= Link.Offered;

    /// <inheritdoc cref="Regard.Reached"/>
    public bool IsReached => _link >= Link.Reached;

    /// <inheritdoc cref="Regard.Backed"/>
    public bool IsBacked => _link == Link.Backed;

    public bool HasEnded => Seen.Presence is Presence.EndedInSight or Presence.Ended;

    /// <summary>Whether it is neither waited for nor counted.</summary>
    public bool IsOut => State is VoterState.Dismissed or VoterState.GivenUp;

    /// <summary>
    /// Whether it has ended as a newcomer, so that none of its writes has returned without this instance. The status before a goodbye is
    /// the last one. That before a crash may be lost, but a newcomer backs its supporters before it serves, for as long as its lease.
    /// </summary>
    public bool HasEndedAsNew => HasEnded && Said.Is(OwnState.New) && (Seen.HasSaidGoodbye || HasEndedDuringLease);

    /// <summary>A newcomer of version 0.7 can serve before it backs its supporters, so its lease shows nothing.</summary>
    private bool HasEndedDuringLease => Seen.ToleratesStalls && Seen.StoppedAt < Seen.HeldUntil;

    /// <summary>Whether it has ended without ever having had a vote. An instance that has not met it must not wait for it.</summary>
    private bool HasLeftAsNew => Seen.HasSaidGoodbye && Said.Is(OwnState.New);

    /// <summary>Whether writes must reach it. One that is backed gets a lease with its next question, and compares nothing then.</summary>
    public bool IsAwaited(long now) => IsBacked || AwaitedUntil > now;

    public bool Supports(long time) => SupportsUntil > time && Seen.Presence == Presence.MayBeRunning;

    /// <summary>Whether others may still hold a lease from before it paused or ended, even if it runs again.</summary>
    public bool HasJustStopped(long now) => now <= _stoppedAt + Contact.Lease;

    public void Hear(Status status)
    {
        if (status.Has(self, Regard.Backed) && !Said.Has(self, Regard.Backed))
        {
            _backingTerm = ++Term; // [SupportNeedsComparison]
        }

        if (status.Is(OwnState.Voting) && !HasEnded)
        {
            State = VoterState.Counted; // [CountVoting]
        }

        Said = status;
        Awaits = FindAwaited(status, self);
        HasServed |= status.Is(OwnState.Voting) || status.Is(OwnState.Serving);
        HasServedSincePause = status.Is(OwnState.Serving);
    }

    /// <summary>It has a new connection. The last one may have lost writes.</summary>
    public void Relink() => _backingTerm = ++Term;

    public void CompareAgain() => Term++;

    public void CatchUp(int term) => CaughtUpTerm = term;

    /// <summary>It has all that this instance has, apart from what is on its way.</summary>
    public void Offer() => _link = _link == Link.None ? Link.Offered : _link;

    /// <summary>Follows its process.</summary>
    /// <param name="seen">What is known of that now.</param>
    /// <param name="now">The time.</param>
    /// <param name="takesPart">Whether this instance has started, and has not withdrawn.</param>
    public void Observe(Observation seen, long now, bool takesPart)
    {
        bool wasRunning = Seen.Presence == Presence.MayBeRunning;
        Seen = Said.Is(OwnState.Withdrawn) ? seen with { Presence = Presence.EndedInSight, StoppedAt = now } : seen;
        FollowLeases(now, takesPart);
        if (wasRunning && Seen.Presence != Presence.MayBeRunning)
        {
            // [ExcuseStopped] [ExcuseOnlySupporters]
            _stoppedAt = Seen.StoppedAt;
            State = !IsOut && (Seen.StalledAt ?? _stoppedAt) < SupportsUntil ? VoterState.Excused : State;
        }

        State = State switch
        {
            VoterState.Dismissed when HasEnded => State,
            _ when Seen.IsGivenUp => VoterState.GivenUp, // [GiveUpSilent]
            VoterState.Dismissed or VoterState.GivenUp => VoterState.Uncounted,
            _ => State,
        };
        MayHaveGoneOn &= !Supports(now) && !IsOut; // [SupportRestoresVote]
        IsYieldedTo &= !Supports(now) && !IsOut && !HasEnded;
        Birth = Supports(now) ? Said.Birth : Birth; // [DrainNeedsSupport]
    }

    public void Back(bool isBacked)
    {
        if (isBacked)
        {
            (_link, AwaitedUntil, State) = (Link.Backed, Seen.GrantedUntil, VoterState.Counted); // [CountBacked]
        }
        else if (IsBacked)
        {
            _link = Link.Reached;
        }
    }

    /// <summary>This instance drains.</summary>
    public void TellOfDrain(long now) => MayKnowOfDrain |= AwaitedUntil > now && !Seen.IsUnlinked;

    /// <summary>Another instance counts or excuses it. [CountNamed]</summary>
    public void CountNamed() => State = State == VoterState.Uncounted ? VoterState.Counted : State;

    /// <summary>
    /// It may have got its vote back while this instance did not serve. [WaitingEndsExcuses] The short wait in which its pause was found does not count.
    /// </summary>
    public void EndExcuse(long now) => State = State == VoterState.Excused && !HasEnded && !HasJustStopped(now) ? VoterState.Counted : State;

    /// <summary>This process did not run. If that was a pause, and the other held its lease, the other may have excused it.</summary>
    public void Resume(long since, long now)
    {
        bool wasPaused = !Seen.ToleratesStalls || now - since >= Contact.Stall; // [StallKeepsVote]
        MayHaveGoneOn |= wasPaused && IsAwaited(since); // [PauseSuspends]
        HasServedSincePause = false;
    }

    /// <summary>It may have given this instance up, whatever this one has concluded about it. [UnlistedCountsAgain]</summary>
    public void Suspend()
    {
        if (!HasEnded)
        {
            (State, MayHaveGoneOn) = (VoterState.Counted, true);
        }
    }

    /// <inheritdoc cref="IsYieldedTo"/>
    public void Yield() => IsYieldedTo = true;

    /// <summary>It has not stopped after all.</summary>
    public void Revive()
    {
        if (!Said.Is(OwnState.Withdrawn))
        {
            State = VoterState.Counted;
            Seen = Seen with { Presence = Presence.MayBeRunning };
        }
    }

    public void Dismiss() => (State, MayHaveGoneOn) = (VoterState.Dismissed, false);

    public Regard RegardAt(long now) =>
        (State == VoterState.Counted && !HasLeftAsNew ? Regard.Counted : 0)
        | (State == VoterState.Excused && !HasEnded ? Regard.Excused : 0)
        | (IsReached ? Regard.Reached : 0) | (IsBacked ? Regard.Backed : 0) | (IsAwaited(now) ? Regard.Awaited : 0);

    private static ulong[] FindAwaited(Status status, ulong self)
    {
        List<ulong> awaited = [];
        foreach ((ulong other, (_, Regard regard)) in status.Others)
        {
            if (other != self && (regard & Regard.Awaited) != 0)
            {
                awaited.Add(other);
            }
        }

        return awaited.ToArray();
    }

    private void FollowLeases(long now, bool takesPart)
    {
        AwaitedUntil = HasEnded ? 0 : IsBacked ? Seen.GrantedUntil : AwaitedUntil;
        SupportsUntil = Said.Has(self, Regard.Backed) && (!sharesData || CaughtUpTerm >= _backingTerm) ? Seen.HeldUntil : Math.Min(SupportsUntil, now);
        bool isInReach = Seen.IsInTouch(now) || Seen.IsResponsive;
        _link = !isInReach || !IsOffered ? Link.None
            : !takesPart || !Said.Is(OwnState.Started) ? Link.Offered
            : IsBacked ? Link.Backed : Link.Reached;
    }
}
