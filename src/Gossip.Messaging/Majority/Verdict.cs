using Gossip.Messaging.Diagnostics;
using Gossip.Messaging.Links;

namespace Gossip.Messaging.Majority;

/// <summary>
/// What a <see cref="Quorums.Quorum"/> has found at one moment. Immutable. Times are ticks of a <see cref="RunningClock"/>.
/// </summary>
internal sealed record Verdict
{
    /// <summary>Until then, this instance has every confirmed write, and may serve.</summary>
    public long CurrentUntil { get; init; }

    /// <summary>Why it is behind; <see langword="null"/> if it is current.</summary>
    public Obstacle? Obstacle { get; init; }

    /// <summary>Why it may have lacked writes when it last began to serve.</summary>
    public Gap? Gap { get; init; }

    /// <summary>
    /// The latest <see cref="Gap"/> that no other instance has ruled out. A supporter that serves has all writes, or has its own gap.
    /// </summary>
    public Gap? UnwitnessedGap { get; init; }

    /// <summary>The gap of the latest <see cref="LongPause"/> for which no peer can vouch.</summary>
    public Gap? Replacement { get; init; }

    /// <summary>Whether this instance has a copy of data, and has never served it.</summary>
    public bool IsNewCopy { get; init; }

    /// <inheritdoc cref="Starting.Admission.IsListed"/>
    public bool IsListed { get; init; } = true;

    /// <summary>Whether it waits only for the registry, which may take for ever.</summary>
    public bool AwaitsRegistry => Obstacle is Obstacle.Unregistered or Obstacle.UnmetElders;

    /// <summary>
    /// For how long it has not been current, also while its process was paused. For ever if another is about to take it for ended, because
    /// that one then takes over its work without a wait.
    /// </summary>
    public long BehindFor { get; init; }

    /// <inheritdoc cref="RunningClock.Awake"/>
    public long Awake { get; init; }

    /// <inheritdoc cref="RunningClock.RunsUntil"/>
    public long RunsUntil { get; init; }

    /// <inheritdoc cref="RunningClock.Pauses"/>
    public int Pauses { get; init; }

    /// <summary>The greatest <see cref="Status.Capacity"/> of the others.</summary>
    public long LargestCapacity { get; init; }

    /// <summary>The peers that are in touch, and say that they serve. Only for a quorum without data.</summary>
    public Peer[] Serving { get; init; } = [];

    public Seat[] Seats { get; init; } = [];

    /// <summary>The votes that do not depend on a seat: this instance's own, and those of instances that only others know.</summary>
    public Tally Start { get; init; }

    /// <summary>Whether others count an instance that this one has not met.</summary>
    public bool HasStrangers { get; init; }

    /// <summary>Whether this instance goes on without a majority.</summary>
    public bool IsAlwaysMost { get; init; }

    /// <summary>
    /// Returns whether a write is confirmed: most have it, and so has each instance that one of those may back. Any majority of leases then includes an
    /// instance that had the write, or that made it wait for the holder (Moraru and others, "Paxos Quorum Leases").
    /// </summary>
    /// <param name="has">For each seat, whether it has the write.</param>
    public bool Confirms(ReadOnlySpan<bool> has)
    {
        Tally tally = Start;
        for (int i = 0; i < Seats.Length; i++)
        {
            Seat seat = Seats[i];

            // [WriteReachesAwaited] [WriteReachesAllAfterStop]
            if ((seat.IsAwaited && !has[i]) || (seat.HasJustStopped && !IsAlwaysMost && !HaveAllBut(i, has)))
            {
                return false;
            }

            if (seat.IsCounted && !(has[i] && Covers(seat, has)))
            {
                tally.AddMissing(seat.Birth, seat.Peer.Instance, seat.MayKnowOfDrain);
            }
            else if (seat is { IsCounted: true, IsVoting: true })
            {
                tally.AddInTouch(seat.Birth, seat.Peer.Instance);
            }
        }

        return IsAlwaysMost || tally.IsMajority; // [WriteNeedsMajority]
    }

    /// <summary>The last status of an instance that has stopped may be lost, so any other may hold its lease.</summary>
    private bool HaveAllBut(int stopped, ReadOnlySpan<bool> has)
    {
        for (int i = 0; i < Seats.Length; i++)
        {
            if (i != stopped && Seats[i].IsStarted && !has[i])
            {
                return false;
            }
        }

        return !HasStrangers;
    }

    /// <summary>[WriteReachesAwaitedOfVoters]</summary>
    private static bool Covers(Seat seat, ReadOnlySpan<bool> has)
    {
        foreach (int other in seat.Awaits)
        {
            if (other < 0 || !has[other])
            {
                return false;
            }
        }

        return true;
    }
}

/// <summary>A <see cref="Voter"/> at one moment.</summary>
/// <param name="Peer">Its process.</param>
/// <param name="Term">Its <see cref="Voter.Term"/>.</param>
/// <param name="Awaits">The seats that it may back; -1 for an instance that has none here.</param>
internal readonly record struct Seat(Peer Peer, int Term, int[] Awaits)
{
    public bool IsStarted { get; init; }

    public bool IsVoting { get; init; }

    public bool IsCounted { get; init; }

    public bool IsAwaited { get; init; }

    /// <summary>Whether this instance holds its lease. That can outlast the lease which this instance has granted it.</summary>
    public bool Supports { get; init; }

    /// <inheritdoc cref="VoterState.Excused"/>
    public bool IsExcused { get; init; }

    /// <inheritdoc cref="Voter.MayKnowOfDrain"/>
    public bool MayKnowOfDrain { get; init; }

    /// <inheritdoc cref="Voter.Birth"/>
    public Birth Birth { get; init; }

    /// <summary>Whether it has stopped, and others may still hold its leases.</summary>
    public bool HasJustStopped { get; init; }

    /// <inheritdoc cref="Voter.CaughtUpTerm"/>
    public int CaughtUpTerm { get; init; }

    /// <summary>Whether <see cref="Quorums.Quorum.Offer"/> is due.</summary>
    public bool NeedsOffer { get; init; }
}
