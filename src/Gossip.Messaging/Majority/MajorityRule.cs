using Gossip.Messaging.Links;

namespace Gossip.Messaging.Majority;

/// <summary>
/// Decides whether this instance may serve: only while a majority of the instances that may be running supports it. It has no clock, lock or I/O.
/// Quorum.pml is its model, and the words in brackets name the model's conditions. <see cref="Verdict.Confirms"/> is the rule for writes.
/// </summary>
/// <param name="goesOnAlone">Whether its own vote is enough: <see cref="MessengerOptions.ServeWhenCutOff"/>, which the model does not cover.</param>
internal sealed class MajorityRule(bool goesOnAlone)
{
    /// <summary>Enough for twenty deployments of fifty instances.</summary>
    private const int MostForgotten = 1000;

    private readonly Dictionary<ulong, Voter> _byInstance = [];

    /// <summary>The instances that others count and this one has not met, with their births.</summary>
    private readonly Dictionary<ulong, Birth> _strangers = [];

    /// <summary>The instances that do not count for as long as a serving supporter says so.</summary>
    private readonly HashSet<ulong> _excusedByWitness = [];

    /// <summary>Former voters that have ended in sight. An instance that resumes after a long pause still names them.</summary>
    private readonly Queue<ulong> _forgotten = [];

    /// <summary>Whether others may have dismissed it since it last served. It then has to earn its vote as a newcomer does.</summary>
    private bool _hasYielded;

    /// <summary>The birth and the instance of this process.</summary>
    public Seniority Self { get; set; }

    public List<Voter> Voters { get; } = [];

    public ServiceState Service { get; private set; }

    /// <summary>The end of its present or latest time of service; 0 if it has never served.</summary>
    public long ServedUntil { get; private set; }

    /// <summary>[NewHasNoVote]</summary>
    public VoteState Vote => ServedUntil == 0 ? VoteState.New
        : _hasYielded || Voters.Exists(voter => voter.MayHaveGoneOn || voter.IsUnchecked) ? VoteState.Suspended
        : VoteState.Voting;

    /// <summary>
    /// The instances that may have served without this one, and have ended before it had their writes. It serves because no other side is
    /// left. The caller reports them, and clears the list.
    /// </summary>
    public List<Voter> Outlived { get; } = [];

    /// <summary>
    /// The longest that it serves without deciding again, even if no other instance is known. After a longer pause, one may have started.
    /// </summary>
    public long LongestService { get; init; } = long.MaxValue;

    public int StrangerCount => _strangers.Count;

    /// <summary>
    /// The strangers in the last status of an ended instance, while this one waits. A newcomer has to wait for them too, and has no other
    /// way to learn of them. Those that only a running instance names are not passed on, or they would echo for ever.
    /// </summary>
    public IEnumerable<KeyValuePair<ulong, Birth>> InheritedStrangers =>
        Service == ServiceState.Serving ? [] : _strangers.Where(stranger => IsNamedByEnded(stranger.Key));

    /// <summary>Whether others count an instance that this one has not met.</summary>
    public bool IsStranger(ulong instance) => _strangers.ContainsKey(instance);

    public Voter? Find(ulong instance) => _byInstance.GetValueOrDefault(instance);

    public void Add(Voter voter)
    {
        _byInstance.Add(voter.Instance, voter);
        Voters.Add(voter);
    }

    /// <summary>Forgets an instance that is out, unless another still names it: it would count again as a stranger.</summary>
    public bool TryForget(Voter voter)
    {
        if (!voter.IsOut || Voters.Exists(other => !other.IsOut && other.Said.Others.ContainsKey(voter.Instance)))
        {
            return false;
        }

        if (voter.Seen.Presence == Presence.EndedInSight)
        {
            _forgotten.Enqueue(voter.Instance);
        }

        if (_forgotten.Count > MostForgotten)
        {
            _forgotten.Dequeue();
        }

        Voters.Remove(voter);
        return _byInstance.Remove(voter.Instance);
    }

    /// <summary>This process did not run for a while.</summary>
    public void Resume(long pausedSince, long now)
    {
        Voters.ForEach(voter => voter.Resume(pausedSince, now));
        if (now - pausedSince > Contact.LongPause)
        {
            Voters.ForEach(voter => voter.Suspend()); // [LongPauseSuspends]
        }
    }

    /// <summary>The link with a voter has ended at this end, so that one may take this instance for ended.</summary>
    public void YieldTo(Voter voter)
    {
        if (!goesOnAlone && !voter.IsOut && !voter.HasEnded)
        {
            voter.Yield();
            _hasYielded = true; // [AbortCostsVote]
        }
    }

    /// <summary>Decides, after each voter has <see cref="Voter.Observe">observed</see> its process.</summary>
    /// <param name="now">The time.</param>
    /// <param name="runsUntil">Until then, no other can take this process for paused.</param>
    /// <param name="isListed">Whether the registry, if there is one, shows the others that this instance runs.</param>
    /// <param name="mayServe">Whether nothing outside the rule holds it back, such as its start.</param>
    public void Decide(long now, long runsUntil, bool isListed, bool mayServe)
    {
        bool wasServing = Service == ServiceState.Serving && now < ServedUntil;
        ChooseBacked(now, wasServing);
        if (Self.Birth.IsDraining)
        {
            Voters.ForEach(voter => voter.TellOfDrain(now));
        }

        if (!isListed && !goesOnAlone)
        {
            Voters.FindAll(voter => !voter.IsOut && voter.Seen.Silence > Contact.Overdue).ForEach(voter => voter.Suspend()); // [UnlistedSuspends]
        }

        if (Voters.Exists(voter => voter.State == VoterState.Excused && voter.HasJustStopped(now)))
        {
            // Its last status may be lost, and may have named a newcomer. [StopCountsAll]
            Voters.FindAll(voter => voter.Said.Is(OwnState.Started)).ForEach(voter => voter.CountNamed());
        }

        Listen(now, wasServing);
        mayServe &= !Voters.Exists(voter => voter.IsYieldedTo); // [AbortStopsService]
        long until = mayServe ? FindMajorityUntil(now, runsUntil) : 0;
        Service = until <= now ? ServiceState.Waiting : wasServing ? ServiceState.Serving : CatchUp(now); // [ReadNeedsMajority]
        if (Service != ServiceState.Serving)
        {
            ServedUntil = Math.Min(ServedUntil, now);
            return;
        }

        if (!wasServing && !goesOnAlone && !Count(until).IsMajority)
        {
            Outlived.AddRange(Voters.Where(voter => voter.HasEnded && Counts(voter)));
        }

        bool wasNew = Vote == VoteState.New || _hasYielded;
        ServedUntil = until;
        _hasYielded = false;
        List<Voter> ended = Voters.FindAll(voter => !voter.IsOut && HasLongEnded(voter, now));
        ended.ForEach(voter => voter.Dismiss()); // [DismissEnded]
        if (wasNew || ended.Count > 0)
        {
            Decide(now, runsUntil, isListed, mayServe); // it may have got its vote, which changes the count
        }
    }

    /// <summary>Whether a voter is among those of which a majority is needed. When all start together none has a vote, so a new instance counts all. [NewCountsAll]</summary>
    public bool Counts(Voter voter) =>
        (voter.State == VoterState.Counted || (voter.State == VoterState.Uncounted && Vote == VoteState.New)) && !_excusedByWitness.Contains(voter.Instance);

    /// <summary>Returns the votes that depend on no voter: this instance's own, and against it those of the strangers. [CountStrangers]</summary>
    public Tally StartTally()
    {
        var tally = default(Tally);
        if (Vote == VoteState.Voting)
        {
            tally.AddSelf(Self);
        }

        // An excused instance can still serve by the votes of the other half. [DrainYieldsToExcused]
        foreach (Voter voter in Voters)
        {
            if (voter is { MayKnowOfDrain: true, HasEnded: false, IsOut: false } && !Counts(voter))
            {
                tally.NoteKnownDrain();
            }
        }

        foreach ((ulong instance, Birth birth) in _strangers)
        {
            tally.AddMissing(birth, instance);
        }

        return tally;
    }

    private void ChooseBacked(long now, bool wasServing)
    {
        bool avoidsUnsteady = Voters.Exists(voter => voter.Seen.IsUnsteady) && CanSpareUnsteady(now);
        SupportChoice.Choose(Voters, IsEligible, backsAll: goesOnAlone);

        bool IsEligible(Voter voter)
        {
            // Writes would wait for it at each lapse. It still gets leases, so it knows that this instance runs.
            bool isAvoided = avoidsUnsteady && voter.Seen.IsUnsteady;

            // Backing an excused instance counts it again, which must not cost this one its majority. [BackExcusedOnlyIfSupporting]
            bool mayCount = voter.State != VoterState.Excused || voter.Supports(now) || !wasServing;
            return voter.IsReached && mayCount && !isAvoided;
        }
    }

    /// <summary>
    /// Whether the steady supporters are a majority. Without any, the fault may be this instance's own. One that drains needs every heir.
    /// </summary>
    private bool CanSpareUnsteady(long now)
    {
        if (goesOnAlone || Self.Birth.IsDraining)
        {
            return false;
        }

        return Voters.Exists(voter => voter.Supports(now) && !voter.Seen.IsUnsteady) && Count(now + 1, onlySteady: true).IsMajority;
    }

    /// <summary>If a serving supporter has dismissed the ended instance, that supporter tells newcomers which instances count.</summary>
    private bool IsNamedByEnded(ulong instance) => Voters
        .Where(voter => voter is { HasEnded: true, IsOut: false } && !_excusedByWitness.Contains(voter.Instance))
        .Any(voter => voter.Said.Has(instance, Regard.Counted | Regard.Excused));

    /// <summary>[DismissAfterLease]</summary>
    private static bool HasLongEnded(Voter voter, long now) => voter.HasEnded && !voter.HasJustStopped(now);

    /// <summary>Writes may have returned without this instance while it had no majority. One of its supporters has them. [ServingNeedsComparison]</summary>
    private ServiceState CatchUp(long now)
    {
        if (Service != ServiceState.CatchingUp)
        {
            Voters.ForEach(voter => voter.CompareAgain());
        }

        return Voters.TrueForAll(voter => voter.IsCaughtUp || !voter.Supports(now)) ? ServiceState.Serving : ServiceState.CatchingUp;
    }

    /// <summary>
    /// Takes in what the others have last said of each other, also those that are silent by now, or have no vote.
    /// [ListenToMissing] [ListenToSuspended]
    /// </summary>
    private void Listen(long now, bool wasServing)
    {
        _strangers.Clear();
        _excusedByWitness.Clear();
        bool hasVote = Vote == VoteState.Voting;
        foreach (Voter witness in Voters)
        {
            if (witness.IsOut)
            {
                continue;
            }

            bool isServing = witness.Supports(now) && witness.Said.Is(OwnState.Serving);
            foreach ((ulong instance, (Birth birth, Regard regard)) in witness.Said.Others)
            {
                // [CountExcusedOfOthers]
                if (instance == Self.Instance || (regard & (Regard.Counted | Regard.Excused)) == 0)
                {
                    continue;
                }

                Voter? named = Find(instance);
                if (named is null && _forgotten.Contains(instance))
                {
                    continue;
                }

                named?.CountNamed();
                if (named is null)
                {
                    _strangers[instance] = birth.WithoutDrain();
                }
                else if (!wasServing && witness.Supports(now))
                {
                    named.EndExcuse(now);
                }

                if (isServing && !hasVote && regard.HasFlag(Regard.Excused) && named?.Supports(now) != true)
                {
                    _excusedByWitness.Add(instance); // [ExcuseByWitness]
                }
            }

            foreach (Voter voter in Voters)
            {
                if (isServing && HasLongEnded(voter, now) && !witness.Said.Has(voter.Instance, Regard.Counted))
                {
                    _excusedByWitness.Add(voter.Instance); // [DismissByWitness]
                }
            }
        }

        foreach (ulong instance in _excusedByWitness)
        {
            _strangers.Remove(instance);
        }
    }

    /// <summary>Returns until when its supporters are a majority; 0 if they are none.</summary>
    private long FindMajorityUntil(long now, long runsUntil)
    {
        // The others may end as soon as a newcomer is ready, and only supporters are excused. [NewWaitsForServing]
        if (Vote == VoteState.New && Voters.Exists(voter => Counts(voter) && voter.Said.Is(OwnState.Serving) && voter.Seen.IsInTouch(now) && !voter.Supports(now)))
        {
            return 0;
        }

        // From its first write on, it waits for its supporters: see Voter.HasEndedAsNew.
        if (Vote == VoteState.New && Voters.Exists(voter => voter.Supports(now) && !voter.IsOffered))
        {
            return 0;
        }

        // One that was given up may be running, and may take over during a pause of this process.
        long latest = Voters.TrueForAll(voter => voter.IsOut && voter.HasEnded)
            ? now + Math.Min(LongestService, long.MaxValue - now)
            : runsUntil;
        return HasMajorityUntil(latest) ? latest
            : Voters.Select(voter => voter.SupportsUntil).Where(until => until > now && until < latest).OrderDescending().FirstOrDefault(HasMajorityUntil);
    }

    private bool HasMajorityUntil(long time) =>
        Count(time).IsMajority || HaveAllOthersEnded(time) || (goesOnAlone && Vote == VoteState.Voting);

    /// <summary>Counts the supporters whose leases last until a time.</summary>
    private Tally Count(long time, bool onlySteady = false)
    {
        Tally tally = StartTally();
        foreach (Voter voter in Voters)
        {
            if (!Counts(voter))
            {
                continue;
            }

            if (!voter.Supports(time - 1) || (onlySteady && voter.Seen.IsUnsteady))
            {
                tally.AddMissing(voter.Birth, voter.Instance, voter.MayKnowOfDrain);
            }
            else if (voter.Said.Is(OwnState.Voting))
            {
                tally.AddInTouch(voter.Birth, voter.Instance);
            }
        }

        return tally;
    }

    /// <summary>No other side is left. [LastOneServes] [LastOneNeedsSight] [LastOneNeedsAllEnded]</summary>
    private bool HaveAllOthersEnded(long time) =>
        _strangers.Count == 0 && Voters.TrueForAll(voter => voter.IsOut || voter.Supports(time - 1) || voter.Seen.Presence == Presence.EndedInSight);
}
