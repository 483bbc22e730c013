using System.IO.Hashing;
using System.Text;
using Gossip.Messaging.Diagnostics;
using Gossip.Messaging.Links;
using Gossip.Messaging.Majority;
using Gossip.Messaging.Starting;

namespace Gossip.Messaging.Quorums;

/// <summary>
/// The instances that share one thing, such as a map or a job. Feeds the <see cref="MajorityRule"/>, tells the others
/// its <see cref="Status"/>, and its user the <see cref="Verdict"/>. Guarded by <see cref="Leases"/>, whose lock the calls of its user take.
/// </summary>
/// <param name="leases">The judge of silence.</param>
/// <param name="what">What is shared, such as "the map 'sessions'". Identifies the group.</param>
/// <param name="scope">The members that may take part.</param>
/// <param name="sharesData">Whether <see cref="CatchUp"/> and <see cref="Offer"/> are needed.</param>
internal sealed class Quorum(Leases leases, string what, MessageScope scope, bool sharesData)
{
    private readonly MajorityRule _rule = new(leases.Admission.GoesOnAlone)
    {
        LongestService = sharesData && leases.Admission.CanBeReplaced ? Contact.LongPause : long.MaxValue,
    };

    private readonly Dictionary<Voter, Peer> _peers = [];
    private readonly Dictionary<Voter, Separation> _separations = [];
    private readonly ServiceRecord _service = new();

    /// <summary>The <see cref="Status.Others"/> of this instance. Every beat fills it again.</summary>
    private readonly Dictionary<ulong, (Birth, Regard)> _others = [];

    /// <summary>The instances that were given up while this one was not current.</summary>
    private readonly HashSet<Peer> _givenUp = [];
    private volatile Verdict _verdict = new() { Obstacle = new Obstacle.NotStarted() };
    private ReadOnlyMemory<byte> _told;
    private long? _wasCurrent;

    /// <summary>When this instance began to serve, if it had looked for others and found none that had served.</summary>
    private long? _servedAsFirst;
    private bool _isStarted;
    private Obstacle.NoRoom? _withdrawal;
    private int _lastGapNumber;
    private Gap? _gap;
    private Gap? _unwitnessedGap;
    private Gap? _replacement;

    /// <summary>A pause in which a new instance may have taken itself for the first, until this one serves again.</summary>
    private LongPause? _absence;
    private int _lapses;
    private int _lateMeetings;

    public ulong Key { get; } = XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(what));

    /// <inheritdoc cref="Status.Capacity"/>
    public long Capacity { get; init; }

    /// <summary>Called after each beat and each change, without a lock, unless the user has made the change.</summary>
    public Action Changed { get; set; } = () => { };

    /// <summary>Tells people how long this instance has not been serving.</summary>
    public WaitReport Report { get; } = new(leases.Log, what);

    /// <summary>Can be read from any thread.</summary>
    public Verdict Verdict => _verdict;

    /// <summary>How often this instance has first met another when both had already served. Can be read from any thread.</summary>
    public int LateMeetings => Volatile.Read(ref _lateMeetings);

    /// <summary>The time by the clock of the verdicts.</summary>
    public long Now => leases.Read();

    private Admission Admission => leases.Admission;

    private Seating Seating => field ??= new Seating(_rule, _peers, Admission.GoesOnAlone);

    /// <summary>Sends this instance's status, and takes in those that have arrived.</summary>
    public void Open() => leases.Open(this);

    /// <summary>This instance has loaded what it found, and takes part from now on.</summary>
    public void Start() => leases.Change(this, () => _isStarted = true);

    /// <summary>This instance has never served and has no copy, so the others need not count it.</summary>
    public void Withdraw(Obstacle.NoRoom reason) => leases.Change(this, () => _withdrawal = reason);

    /// <summary>This instance has a copy again, and takes part as a newcomer.</summary>
    public void Rejoin() => leases.Change(this, () => _withdrawal = null);

    /// <summary>A comparison has ended that began in a term.</summary>
    public void CatchUp(Peer peer, int term) => leases.Change(this, () => Find(peer)?.CatchUp(term));

    /// <inheritdoc cref="Voter.Offer"/>
    public void Offer(Peer peer) => leases.Change(this, () => Find(peer)?.Offer());

    /// <summary>Returns once a status that one peer has got is queued for all.</summary>
    public void WaitUntilTold() => leases.Change(this, () => { });

    /// <summary>Whether this instance neither votes nor serves.</summary>
    internal bool Abstains => _rule.Vote != VoteState.Voting && _rule.Service != ServiceState.Serving;

    internal bool Includes(Peer peer) => Find(peer) is { IsOut: false };

    /// <summary>Adds the other instances that are not out, unless the list has them.</summary>
    internal void AddPeersTo(List<Peer> peers)
    {
        foreach (Voter voter in _rule.Voters)
        {
            if (!voter.IsOut && !peers.Contains(_peers[voter]))
            {
                peers.Add(_peers[voter]);
            }
        }
    }

    /// <summary>Whether this instance does not serve, and hears another that has served and does not support it yet.</summary>
    internal bool AwaitsSupport(long now) =>
        sharesData && _isStarted && _withdrawal is null && _rule.Service != ServiceState.Serving
        && _rule.Voters.Exists(voter => !voter.HasEnded && !voter.IsOut && voter.Said.Is(OwnState.Started) && !voter.Supports(now)
            && _peers[voter] is { Connection: not null, Contact: { IsNew: false, IsSilent: false } });

    internal void Linked(Connection connection)
    {
        Find(connection.Peer)?.Relink();
        Tell(connection);
    }

    internal void Hear(Peer peer, Status status)
    {
        if (peer.IsIn(scope) && _rule.Find(peer.Instance) is null)
        {
            var voter = new Voter(peer.Instance, leases.Self.Instance, status, sharesData);
            _rule.Add(voter);
            _peers.Add(voter, peer);
            _separations.Add(voter, new Separation(sharesData && !_rule.IsStranger(peer.Instance) ? 0 : Now));
            peer.Contact.IsVoter = true;
            if (_absence is not null)
            {
                voter.Suspend(); // it may be a stand-in
            }

            if (_rule.Vote != VoteState.New && (status.Is(OwnState.Voting) || status.Is(OwnState.Serving)))
            {
                Interlocked.Increment(ref _lateMeetings);
            }

            if (sharesData && HasServedApart(peer, status))
            {
                leases.Log.ServedApart(peer.Member.Name, what, Admission.RegistryAdvice);
            }
        }

        Find(peer)?.Hear(status);
    }

    /// <summary>Judges the first status of a peer. A newcomer sends that before it serves.</summary>
    private bool HasServedApart(Peer peer, Status first)
    {
        if (Admission.HasGuessed && first.Is(OwnState.Serving) && Now < _verdict.CurrentUntil)
        {
            return true;
        }

        // One side can stop serving as soon as a third instance names the other.
        bool hasServed = first.Is(OwnState.Voting) || first.Is(OwnState.Serving);
        return hasServed && _servedAsFirst is { } since && Admission.MayHaveRunFor(peer, Now - since);
    }

    /// <summary>A peer tells when it has served while the two were apart.</summary>
    internal void HearOfService(Peer peer, ReadOnlySpan<byte> periods)
    {
        if (_service.FindOverlap(periods) is > 0 and var overlap && Find(peer) is not null)
        {
            double seconds = Math.Ceiling(TimeSpan.FromTicks(overlap).TotalSeconds);
            leases.Log.SplitBrain(peer.Member.Name, what, seconds, Admission.RegistryAdvice);
        }
    }

    /// <inheritdoc cref="MajorityRule.YieldTo"/>
    internal void YieldTo(Peer peer)
    {
        if (Find(peer) is { } voter)
        {
            _rule.YieldTo(voter);
        }
    }

    /// <inheritdoc cref="Voter.Revive"/>
    internal void Revive(Peer peer) => Find(peer)?.Revive();

    internal void Resume(long since, long now)
    {
        _service.Note(isServing: false, now);
        _rule.Resume(since, now);

        // The entry may have been renewed again before the pause is noticed.
        bool wasUnlisted = Admission.Lapses is var lapses && (lapses.IsExpired || lapses.Count != _lapses);
        if (now - since > _rule.LongestService && wasUnlisted)
        {
            _absence ??= new LongPause(++_lastGapNumber, now - since, [.. _rule.Voters]);
        }
    }

    /// <summary>A peer is about to be given up.</summary>
    internal void GiveUp(Peer peer)
    {
        if (_verdict.Obstacle is not null && Includes(peer))
        {
            _givenUp.Add(peer);
        }
    }

    internal void Forget(IReadOnlyList<Peer> remembered)
    {
        if (!_rule.Voters.Exists(voter => voter.IsOut))
        {
            return;
        }

        foreach (Voter voter in _rule.Voters.FindAll(voter => voter.IsOut && !remembered.Contains(_peers[voter])).Where(_rule.TryForget))
        {
            _peers.Remove(voter);
            _separations.Remove(voter);
        }
    }

    internal void Update(RunningClock clock)
    {
        (long now, _rule.Self) = (clock.Now, leases.Self);
        Observe(clock);
        bool isNew = _rule.Vote == VoteState.New;
        bool mayBeFirst = isNew && sharesData && !_rule.Voters.Exists(voter => voter.Said.Is(OwnState.Voting));
        FollowAbsence(now);
        if (mayBeFirst)
        {
            Admission.Search(_isStarted);
        }

        Obstacle? obstacle = ServiceRule.Decide(new ServiceFacts
        {
            Withdrawal = _withdrawal,
            IsLoaded = _isStarted,
            Newcomer = isNew ? Admission.ObserveNewcomer(mayBeFirst) : null,
            MayHaveStandIn = _absence is not null && Admission.DiffersFromRegistry,
        });
        _rule.Decide(now, clock.RunsUntil, Admission.IsListed, mayServe: obstacle is null);
        bool isCurrent = _rule.Service == ServiceState.Serving;
        _service.Note(isCurrent, now);
        if (isCurrent)
        {
            _wasCurrent = now;
            TellGoneOn();
            NoteGap(now);
        }

        if (isCurrent && mayBeFirst && Admission.CanBeReplaced)
        {
            _servedAsFirst = now;
        }

        long unsure = now - (_wasCurrent ??= now);
        _verdict = (sharesData ? Seating.Describe(now) : new Verdict { Serving = FindServing(now) }) with
        {
            CurrentUntil = isCurrent ? _rule.ServedUntil : 0,
            Obstacle = isCurrent ? null : obstacle ?? ServiceRule.Decide(ObserveVotes(now)),
            Gap = _gap,
            Replacement = _replacement,
            UnwitnessedGap = _unwitnessedGap,
            IsNewCopy = sharesData && _rule.Vote == VoteState.New,
            IsListed = Admission.IsListed,
            BehindFor = unsure > Contact.Lease / 2 && _rule.Voters.Exists(voter => voter.IsYieldedTo) ? long.MaxValue : unsure,
            Awake = clock.Awake,
            RunsUntil = clock.RunsUntil,
            Pauses = clock.Pauses,
        };
        TellChange(now, isCurrent);
    }

    private void FollowAbsence(long now)
    {
        _lapses = Admission.Lapses.Count;
        if (_absence is not null && _rule.Voters.Exists(voter => voter.Supports(now) && voter.HasServedSincePause))
        {
            // That one knows of all newcomers. But it may not have loaded their snapshot yet, so this one looks for it too.
            _gap = _absence.Gap;
            _replacement = _absence.IsWitnessed(now) ? _replacement : _gap;
            _absence = null;
        }
        else if (_absence is { HasNoPeer: true })
        {
            _replacement = _absence.Gap;
        }
    }

    private Peer[] FindServing(long now) =>
        [.. _rule.Voters.Where(voter => voter.Seen.IsInTouch(now) && voter.Said.Is(OwnState.Serving)).Select(voter => _peers[voter])];

    private void TellGoneOn()
    {
        if (_givenUp.Count > 0)
        {
            leases.TellGoneOn(what, [.. _givenUp.Where(peer => peer.Contact.IsGivenUp).Select(peer => peer.Member.Name).Order(StringComparer.Ordinal)]);
            _givenUp.Clear();
        }
    }

    private void NoteGap(long now)
    {
        if (_absence is not null)
        {
            _gap = _absence.Gap;
            _replacement = _gap;
        }
        else if (_rule.Outlived.Count > 0)
        {
            string names = string.Join(", ", _rule.Outlived.Select(voter => _peers[voter].Member.Name));
            _gap = new Gap(++_lastGapNumber, $"{names} may have served without it, and ended before the two had compared their entries.");
            bool wereAllNew = _rule.Outlived.TrueForAll(voter => voter.HasEndedAsNew);
            if (!wereAllNew && !_rule.Voters.Exists(voter => voter.Supports(now) && HasWritesOfOutlived(voter)))
            {
                _unwitnessedGap = _gap;
            }
        }

        _rule.Outlived.Clear();
        _absence = null;
    }

    /// <summary>A voter stops counting an ended instance only if that has not gone on without it, or if it has served since.</summary>
    private bool HasWritesOfOutlived(Voter voter) =>
        voter.HasServedSincePause
        || (voter.Said.Is(OwnState.Voting) && !_rule.Outlived.Exists(ended => voter.Said.Others.ContainsKey(ended.Instance)));

    private void Observe(RunningClock clock)
    {
        long now = clock.Now;
        foreach (Voter voter in _rule.Voters)
        {
            // Any witness will do, so that both ends of a cut measure the same silence. [AnyWitnessEndsSilence]
            Peer peer = _peers[voter];
            bool isWitnessed = !voter.HasEnded && !peer.Contact.IsInTouch(now) && IsReachedByAnother(voter, now);
            if (isWitnessed)
            {
                peer.Contact.HearOf(clock);
            }

            voter.Observe(peer.Contact.Observe(peer.End, clock), now, takesPart: _isStarted && _withdrawal is null);
            Separation separation = _separations[voter];
            if (voter.HasEnded)
            {
                separation.TakeForEnded(now);
            }
            else if (isWitnessed)
            {
                separation.End(now);
            }
            else if (peer.Contact.IsInTouch(now))
            {
                separation.End(now);
                TellOfService(peer, separation);
            }
        }
    }

    private void TellOfService(Peer peer, Separation separation)
    {
        if (peer.Connection is { } connection && connection.Abilities.HasFlag(Abilities.ServiceRecords)
            && separation.Take() is (long from, long to) && _service.Write(from, to, peer.Contact.Lead) is [_, ..] periods)
        {
            connection.Send(ExchangeKind.Leases, LeaseMessage.WriteService(Key, periods));
        }
    }

    private bool IsReachedByAnother(Voter voter, long now) =>
        _rule.Voters.Exists(witness => witness.Seen.IsInTouch(now) && witness.Said.Has(voter.Instance, Regard.Reached));

    private VoteFacts ObserveVotes(long now) => new(_rule.Service, Admission.IsListed)
    {
        Uncompared = Names(voter => voter.Supports(now) && !voter.IsCaughtUp),
        YieldedTo = Names(voter => voter.IsYieldedTo),
        Missing = Names(voter => _rule.Counts(voter) && !voter.Supports(now)),
        Strangers = _rule.StrangerCount,
    };

    private string[] Names(Func<Voter, bool> condition) => [.. _rule.Voters.Where(condition).Select(voter => _peers[voter].Member.Name)];

    private Voter? Find(Peer peer) => _rule.Find(peer.Instance) is { } voter && _peers[voter] == peer ? voter : null;

    private void TellChange(long now, bool isCurrent)
    {
        OwnState state = (_isStarted ? OwnState.Started : 0) | (_rule.Vote == VoteState.Voting ? OwnState.Voting : 0)
            | (isCurrent ? OwnState.Serving : 0)
            | (_withdrawal is null ? 0 : OwnState.Withdrawn) | (_rule.Vote == VoteState.New ? OwnState.New : 0);
        _others.Clear();
        foreach (Voter voter in _rule.Voters)
        {
            Regard regard = voter.RegardAt(now);
            if (regard != Regard.None)
            {
                _others[voter.Instance] = (voter.Birth, regard);
            }
        }

        foreach ((ulong instance, Birth birth) in _rule.InheritedStrangers.Take(Status.MostOthers - _others.Count))
        {
            _others[instance] = (birth, Regard.Counted);
        }

        byte[] message = LeaseMessage.Write(Key, new Status(state, leases.Self.Birth, Capacity, _others));
        if (!_told.Span.SequenceEqual(message))
        {
            _told = message;
            foreach (Connection connection in leases.Connections)
            {
                Tell(connection);
            }
        }
    }

    private void Tell(Connection connection)
    {
        if (connection.Peer.IsIn(scope))
        {
            connection.Send(ExchangeKind.Leases, _told);
        }
    }
}
