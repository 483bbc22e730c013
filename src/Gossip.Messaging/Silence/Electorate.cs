using Gossip.Messaging.Links;

namespace Gossip.Messaging.Silence;

/// <summary>
/// The instances of a group that may be running, and whether this one is in touch with most of them. Without I/O and clock. Guarded by
/// <see cref="Leases"/>.
/// </summary>
/// <remarks>
/// An instance that is new, or that others may have taken for paused, counts for neither side until it has been sure. One that has ended counts as
/// missing until then, unless it supported this one to its end: a minority must not become the majority because others end.
/// </remarks>
/// <param name="goesOnAlone">Whether a vote is enough to serve.</param>
internal sealed class Electorate(bool goesOnAlone)
{
    /// <summary>The instances that others count and this one has not met, with their births.</summary>
    private readonly Dictionary<ulong, long> _strangers = [];
    private readonly Dictionary<ulong, Voter> _byInstance = [];
    private bool _isUnlisted;

    /// <summary>The birth and the instance of this process.</summary>
    public (long Birth, ulong Instance) Self { get; set; }

    public List<Voter> Voters { get; } = [];

    /// <summary>Whether this instance has never been sure. It then counts all that it has met.</summary>
    public bool IsNew { get; private set; } = true;

    /// <inheritdoc cref="OwnState.Voting"/>
    public bool IsVoting => !IsNew && !_isUnlisted && !Voters.Exists(voter => voter.MayHaveGoneOn);

    public Voter? Find(ulong instance) => _byInstance.GetValueOrDefault(instance);

    public void Add(Voter voter)
    {
        if (_byInstance.TryAdd(voter.Peer.Instance, voter))
        {
            Voters.Add(voter);
        }
    }

    /// <summary>Forgets those that are out, once no other can still name them.</summary>
    public void Forget(IReadOnlyList<Peer> remembered) =>
        Voters.RemoveAll(voter => voter.IsOut && !remembered.Contains(voter.Peer) && _byInstance.Remove(voter.Peer.Instance));

    /// <summary>This process did not run for a while. Each instance that counted on it may have noticed that. After a long pause, any may have found it gone.</summary>
    public void Paused(long since, long now) =>
        Voters.ForEach(voter => voter.MayHaveGoneOn |= voter.AwaitedUntil > since || (Counts(voter) && now - since > Contact.Patience / 2));

    /// <summary>Takes in what the others say of each other.</summary>
    /// <param name="clock">The time.</param>
    /// <param name="isListed">Whether the registry, if there is one, shows the others that this instance runs.</param>
    public void Listen(RunningClock clock, bool isListed)
    {
        _strangers.Clear();
        _isUnlisted = false;
        foreach (Voter voter in Voters.Where(voter => !voter.IsOut))
        {
            if (!isListed && !goesOnAlone && voter.IsCounted && !voter.HasEnded && clock.Awake - voter.Peer.Contact.Heard > Contact.Patience - (2 * Contact.Lease))
            {
                // It is about to find this instance gone.
                voter.MayHaveGoneOn = _isUnlisted = true;
            }

            if (voter.Supports(clock.Now) || voter.HasEnded)
            {
                Listen(voter, clock);
            }
        }
    }

    /// <summary>Returns until when those that support this instance are most; 0 if they are not.</summary>
    public long FindSureUntil(RunningClock clock)
    {
        // The others may end as soon as a newcomer is ready. Each that supports it by then does not count against it.
        if (IsNew && Voters.Exists(voter => Counts(voter) && voter.Said.Is(OwnState.Sure) && voter.Peer.Contact.IsInTouch(clock.Now) && !voter.HasEnded && !voter.Supports(clock.Now)))
        {
            return 0;
        }

        long latest = Voters.TrueForAll(voter => voter.IsOut) ? long.MaxValue : clock.RunsUntil;
        return IsMostUntil(latest) ? latest
            : Voters.Select(voter => voter.SupportsUntil).Where(until => until > clock.Now && until < latest).OrderDescending().FirstOrDefault(IsMostUntil);
    }

    /// <summary>This instance is sure, so it has all that those had which have ended.</summary>
    public void Settle(long now)
    {
        IsNew = false;
        foreach (Voter voter in Voters)
        {
            voter.MayHaveGoneOn &= _isUnlisted;
            voter.IsDismissed |= voter.HasEnded && now > voter.Stopped + Contact.Lease;
        }
    }

    public string Explain(long now)
    {
        string[] missing = [.. Voters.Where(voter => Counts(voter) && !voter.Supports(now)).Select(voter => voter.Peer.Member.Name)];
        string others = _strangers.Count == 0 ? "" : $"{(missing.Length > 0 ? " and " : "")}{_strangers.Count} more that it has no link with";
        return $"This instance is not in touch with most instances that may be running{(_isUnlisted ? ", and cannot renew its entry in the registry" : "")}. "
            + $"It waits for {string.Join(", ", missing)}{others}.";
    }

    /// <summary>Returns what a write has to wait for.</summary>
    public Verdict Describe(long now)
    {
        List<Voter> seated = Voters.FindAll(voter => !voter.IsOut);
        Dictionary<ulong, int> seats = seated.Index().ToDictionary(seat => seat.Item.Peer.Instance, seat => seat.Index);
        return new Verdict
        {
            Start = StartTally(),
            IsAlwaysMost = goesOnAlone,
            LargestCapacity = seated.Max(voter => voter.HasEnded ? null : (long?)voter.Said.Capacity) ?? 0,
            Seats = [.. seated.Select(voter => new Seat(voter.Peer, voter.Term, goesOnAlone ? [] : FindAwaited(voter, seats))
            {
                IsStarted = voter.Said.Is(OwnState.Started) && !voter.HasEnded,
                IsVoting = voter.Said.Is(OwnState.Voting),
                IsCounted = Counts(voter),
                IsAwaited = voter.AwaitedUntil > now,
                HasEndedInSight = voter.HasEndedInSight,
                HasJustStopped = now <= voter.Stopped + Contact.Lease,
                CaughtUpTerm = voter.CaughtUpTerm,
                NeedsOffer = !voter.IsOffered && voter.Peer.Contact.IsInTouch(now),
            })],
        };
    }

    private void Listen(Voter witness, RunningClock clock)
    {
        foreach ((ulong instance, (long birth, Regard regard)) in witness.Said.Others)
        {
            if (Find(instance) is not { } named)
            {
                _ = instance != Self.Instance && regard.HasFlag(Regard.Counted) && _strangers.TryAdd(instance, birth);
                continue;
            }

            if (!witness.HasEnded && !named.HasEnded && regard.HasFlag(Regard.Reached) && clock.Awake - named.Peer.Contact.Heard > 4 * Contact.Lease)
            {
                // It runs, although not for this instance.
                named.Peer.Contact.Hear(clock.Awake);
                named.IsExcused = false;
            }

            // It cannot go on without the witness, which would have heard of that.
            named.IsExcused |= regard.HasFlag(Regard.Excused) && !witness.HasEnded && witness.Said.Is(OwnState.Sure) && !named.Peer.Contact.IsInTouch(clock.Now);
            named.IsCounted |= regard.HasFlag(Regard.Counted) && !named.IsOut;
        }

        // A supporter that is sure, and no longer counts one that has ended, has all that this had.
        foreach (Voter voter in Voters)
        {
            voter.IsDismissed |= voter.HasEnded && clock.Now > voter.Stopped + Contact.Lease
                && !witness.HasEnded && witness.Said.Is(OwnState.Sure) && !witness.Said.Has(voter.Peer.Instance, Regard.Counted);
        }
    }

    private bool Counts(Voter voter) => (voter.IsCounted || IsNew) && !voter.IsOut && !voter.IsExcused;

    private bool IsMostUntil(long time)
    {
        Tally tally = StartTally();
        foreach (Voter voter in Voters.Where(Counts))
        {
            if (!voter.Supports(time - 1))
            {
                tally.AddMissing(voter.Peer.Birth, voter.Peer.Instance, voter.HasEndedInSight);
            }
            else if (voter.Votes)
            {
                tally.AddInTouch(voter.Peer.Birth, voter.Peer.Instance);
            }
        }

        return tally.IsMost || (goesOnAlone && IsVoting);
    }

    private Tally StartTally()
    {
        var tally = default(Tally);
        if (IsVoting)
        {
            tally.AddInTouch(Self.Birth, Self.Instance);
        }

        foreach ((ulong instance, long birth) in _strangers)
        {
            tally.AddMissing(birth, instance);
        }

        return tally;
    }

    private int[] FindAwaited(Voter voter, Dictionary<ulong, int> seats) =>
    [
        .. from other in voter.Said.Others
           where other.Value.Regard.HasFlag(Regard.Awaited) && other.Key != Self.Instance && Find(other.Key) is not { HasEnded: true }
           select seats.GetValueOrDefault(other.Key, -1),
    ];
}
