using System.Runtime.InteropServices;
using Gossip.Messaging.Links;

namespace Gossip.Messaging.Majority;

/// <summary>
/// Makes the part of a <see cref="Verdict"/> that says what a write has to wait for. It runs with every beat and every status, on the
/// thread of the leases. So it uses plain loops, which are fast even before the runtime has optimized them.
/// </summary>
/// <param name="rule">Has the voters.</param>
/// <param name="peers">Their processes.</param>
/// <param name="goesOnAlone">Whether this instance needs no majority.</param>
internal sealed class Seating(MajorityRule rule, IReadOnlyDictionary<Voter, Peer> peers, bool goesOnAlone)
{
    private readonly List<Voter> _seated = [];
    private readonly Dictionary<ulong, int> _seatOf = [];
    private readonly List<int> _awaited = [];
    private readonly List<Seat> _next = [];

    /// <summary>Replaced, never changed, so verdicts share it while the seats stay the same.</summary>
    private Seat[] _seats = [];

    public Verdict Describe(long now)
    {
        AssignSeats();
        _next.Clear();
        long largestCapacity = 0;
        foreach (Voter voter in _seated)
        {
            _next.Add(Describe(voter, now));
            if (LimitCounts(voter))
            {
                largestCapacity = Math.Max(largestCapacity, voter.Said.Capacity);
            }
        }

        _seats = ToArray(_next, former: _seats);
        return new Verdict
        {
            Start = rule.StartTally(),
            HasStrangers = rule.StrangerCount > 0,
            IsAlwaysMost = goesOnAlone,
            LargestCapacity = largestCapacity,
            Seats = _seats,
        };
    }

    private void AssignSeats()
    {
        _seated.Clear();
        _seatOf.Clear();
        foreach (Voter voter in rule.Voters)
        {
            if (!voter.IsOut)
            {
                _seatOf.Add(voter.Instance, _seated.Count);
                _seated.Add(voter);
            }
        }
    }

    private Seat Describe(Voter voter, long now) => new(peers[voter], voter.Term, goesOnAlone ? [] : FindAwaitedBy(voter))
    {
        Birth = voter.Birth,
        IsStarted = voter.Said.Is(OwnState.Started) && !voter.HasEnded,
        IsVoting = voter.Said.Is(OwnState.Voting),
        IsCounted = rule.Counts(voter),
        IsAwaited = voter.IsAwaited(now),
        Supports = voter.Supports(now),
        IsExcused = voter.State == VoterState.Excused,
        MayKnowOfDrain = voter.MayKnowOfDrain,
        HasJustStopped = voter.HasJustStopped(now),
        CaughtUpTerm = voter.CaughtUpTerm,
        NeedsOffer = !voter.IsOffered && voter.Seen.IsInTouch(now),
    };

    /// <summary>A newcomer's limit counts only once it serves, except among instances that start together.</summary>
    private bool LimitCounts(Voter voter) => !voter.HasEnded && (voter.HasServed || rule.ServedUntil == 0);

    private int[] FindAwaitedBy(Voter voter)
    {
        _awaited.Clear();
        foreach (ulong instance in voter.Awaits)
        {
            if (rule.Find(instance) is not { HasEnded: true })
            {
                _awaited.Add(_seatOf.TryGetValue(instance, out int seat) ? seat : -1);
            }
        }

        int own = _seatOf[voter.Instance];
        return ToArray(_awaited, former: own < _seats.Length ? _seats[own].Awaits : []);
    }

    private static T[] ToArray<T>(List<T> items, T[] former)
        where T : IEquatable<T> => CollectionsMarshal.AsSpan(items).SequenceEqual(former) ? former : items.ToArray();
}
