using Gossip.Pings;

namespace Gossip.Messaging.Links;

/// <summary>
/// What a peer's silence means, judged once for the process. Each side asks the other for a lease again and again, and a peer that no
/// longer answers is paused, ended, given up, or just out of touch. Times are ticks of a <see cref="RunningClock"/>. Guarded by the lock of
/// the leases.
/// </summary>
internal sealed class Contact
{
    /// <summary>How often a process checks that it runs. Every second beat asks for leases.</summary>
    public const long Beat = 100 * TimeSpan.TicksPerMillisecond;

    /// <summary>How long an answer holds, from its question on. A process that has not run for half of this has stalled.</summary>
    public const long Lease = 750 * TimeSpan.TicksPerMillisecond;

    /// <summary>
    /// A stall of this length is a pause, and costs the vote. It is a second, and the beat before it. Without
    /// <see cref="Abilities.Stalls"/>, every stall is a pause.
    /// </summary>
    public const long Stall = 1250 * TimeSpan.TicksPerMillisecond;

    /// <summary>How long one round of knocks takes. A process that ignores it knows afterwards that it has stalled.</summary>
    public const long Round = 3 * Lease / 4;

    /// <summary>After this silence a peer is given up, unless a registry says that it may be running.</summary>
    public const long Patience = 15 * TimeSpan.TicksPerSecond;

    /// <summary>
    /// After this silence, a peer is about to give this process up if the registry no longer lists it. The rest is for leases to end.
    /// </summary>
    public const long Overdue = Patience - (2 * Lease);

    /// <summary>In a longer pause, this process's entry in the registry may have expired.</summary>
    public const long LongPause = Patience / 2;

    /// <summary>
    /// The membership keeps a silent member for longer than this, and no newcomer becomes ready without a link with each member.
    /// </summary>
    private const long Sight = 4 * Lease;

    private volatile bool _isSilent;
    private volatile bool _isNew;
    private volatile bool _needsNotice;
    private bool _hasVoted;
    private Route _link;
    private bool _isLinkOpaque;
    private LinkEnd _linkEnd;
    private bool _hadLease;
    private bool _hasYielded;

    /// <summary>The <see cref="RunningClock.Awake"/> at which it was last granted a lease.</summary>
    private long _granted;

    /// <summary>The <see cref="RunningClock.Awake"/> at which it last answered.</summary>
    private long _answered;

    /// <summary>When it asked last on its present link, by its own clock.</summary>
    private long? _lastQuestion;

    /// <summary>Until then, stalls can explain that it has given no further lease.</summary>
    private long _lateUntil;

    /// <summary>When its last connection ended. Once its end is found: from when on it has not served.</summary>
    private long _stopped;

    /// <summary>The time in which it has ignored one knock after the other, since it was last heard.</summary>
    private (long From, long To)? _ignored;

    /// <summary>The same beginning, if its link has ended during those knocks.</summary>
    private long? _ignoredBeforeEnd;

    /// <summary>The <see cref="RunningClock.Awake"/> until which this process may yet find that the link has ended in a stall.</summary>
    private long _uncheckedUntil;

    /// <summary>An answer to an earlier question is no lease, because it may have excused this process since.</summary>
    private long _resumed;

    /// <summary>Equals <see cref="Heard"/> while the last sign came from another instance.</summary>
    private long _heardOf;

    /// <summary>Whether it shares something, and has never served. Can be read from any thread.</summary>
    public bool IsNew => _isNew;

    /// <summary>What <see cref="MayFindVanished"/> said at the last beat or grant. Can be read from any thread.</summary>
    public bool NeedsNotice => _needsNotice;

    public Steadiness Steadiness { get; } = new();

    public Distance Distance { get; } = new();

    /// <summary>
    /// The <see cref="RunningClock.Awake"/> at which it last answered a packet. That only puts off giving it up. It does not end the
    /// silence, which both ends have to measure alike.
    /// </summary>
    public long Pinged { get; set; }

    /// <summary>When this process asked last.</summary>
    public long Asked { get; set; }

    /// <summary>The end of its lease to this process.</summary>
    public long HeldUntil { get; private set; }

    /// <summary>The end of this process's lease to it, which is never earlier than the end that it knows.</summary>
    public long GrantedUntil { get; private set; }

    /// <summary>The <see cref="RunningClock.Awake"/> of the last sign that it runs.</summary>
    public long Heard { get; private set; }

    /// <summary>The <see cref="RunningClock.Now"/> of the same.</summary>
    public long HeardAt { get; private set; }

    /// <summary>Whether it has sent nothing for a lease. Can be read from any thread.</summary>
    public bool IsSilent { get => _isSilent; set => _isSilent = value; }

    /// <summary>The <see cref="Connection.LastHeard"/> that was seen last.</summary>
    public long LastArrival { get; set; }

    /// <summary>How far its clock is ahead, by its latest question.</summary>
    public long Lead { get; private set; }

    /// <summary>Counts its connections, so that a sign from before the latest is not used.</summary>
    public int Links { get; private set; }

    /// <inheritdoc cref="Evidence.Outgoing"/>
    public Route? Outgoing { get; set; }

    /// <summary>Whether either side has <see cref="MessengerOptions.BehindProxy"/>.</summary>
    public bool IsProxyDeclared { get; private set; }

    /// <summary>When the <c>ProxyDetector</c> may try next.</summary>
    public long RouteDue { get; set; }

    /// <inheritdoc cref="Evidence.IsVoter"/>
    public bool IsVoter { get; set; }

    public Evidence Evidence => new(Outgoing, _link, _linkEnd, _hadLease, IsVoter) { IsLinkOpaque = _isLinkOpaque };

    /// <summary>When its machine first refused a connection since the last one was lost. The verdict takes a moment longer.</summary>
    public long? FirstRefusal { get; set; }

    /// <summary>What is known of its end.</summary>
    public Finding End { get; private set; }

    /// <summary>When it was found ended or paused, until a registry has confirmed or refuted that. Without one, for a beat.</summary>
    public long? Presumed { get; set; }

    /// <summary>Whether the signs have been wrong since its last connection began.</summary>
    public bool IsRefuted { get; private set; }

    /// <summary>When the last round of knocks began, if it is known to be paused.</summary>
    public long? Paused { get; set; }

    /// <summary>Whether the wait for it is over, although its end is not known.</summary>
    public bool IsGivenUp { get; set; }

    /// <summary>The <see cref="Heard"/> of the silence that the detector of pauses looks into, if it does.</summary>
    public long? Probed { get; set; }

    /// <summary>Whether it has <see cref="Abilities.Stalls"/>.</summary>
    public bool ToleratesStalls { get; private set; }

    /// <summary>For this long after its lease, the closing of its link is still evidence. That covers a stall of either side.</summary>
    private long Grace => ToleratesStalls ? Lease : 0;

    public void Link(Connection connection, bool isBehindProxy)
    {
        IsProxyDeclared = isBehindProxy || connection.Abilities.HasFlag(Abilities.BehindProxy);
        ToleratesStalls = connection.Abilities.HasFlag(Abilities.Stalls);
        Links++;
        _link = connection.Route;
        _isLinkOpaque = connection.IsOpaque;
        _linkEnd = LinkEnd.None;
        Outgoing = IsProxyDeclared ? Route.Proxied : connection.IsDialled || _link == Route.Untold ? _link : null;
        RouteDue = 0;
        Asked = 0;
        _lastQuestion = null;
        End = Finding.None;
        Presumed = null;
        IsRefuted = false;
    }

    /// <summary>It has asked for a lease, at a time of its own clock.</summary>
    public void Grant(RunningClock clock, long asked)
    {
        GrantedUntil = clock.Now + Lease;
        _granted = clock.Awake;
        _needsNotice = true;
        Lead = asked - clock.Now;

        // A network delays questions, but only a stall leaves some out.
        if (asked - _lastQuestion > Lease / 2)
        {
            NoteStall(clock);
        }

        _lastQuestion = asked;
    }

    /// <summary>Called with each beat.</summary>
    /// <param name="clock">The clock.</param>
    /// <param name="isAsked">Whether this process asks it for leases.</param>
    public void Follow(RunningClock clock, bool isAsked)
    {
        _needsNotice = MayFindVanished(clock);
        if (IsVoter)
        {
            bool owesLease = isAsked || IsGivenUp;
            Steadiness.Follow(isInTouch: !owesLease || HeldUntil > clock.Now || IsResponsive(clock), clock.Awake);
        }
    }

    /// <summary>It has answered a question of that time.</summary>
    public void Hold(RunningClock clock, long asked)
    {
        if (asked < _resumed || asked > clock.Now)
        {
            return;
        }

        HeldUntil = Math.Max(HeldUntil, asked + Lease);
        _answered = clock.Awake;
        Steadiness.NoteAnswer(clock.Now - asked);
        if (ToleratesStalls && HeldUntil > clock.Now)
        {
            _lateUntil = HeldUntil + Stall;
        }

        if (asked >= clock.Resumed)
        {
            _uncheckedUntil = 0;
        }
    }

    /// <summary>This process has not run since a time.</summary>
    public void Resume(RunningClock clock, long since)
    {
        NoteStall(clock);
        if (ToleratesStalls && GrantedUntil + Grace > since)
        {
            _uncheckedUntil = clock.Awake + Lease;
        }

        if (!ToleratesStalls || clock.Now - since >= Stall)
        {
            DropLease(since);
            _resumed = clock.Now;
        }
    }

    /// <inheritdoc cref="Observation.MayHaveLostLink"/>
    public bool MayHaveLostLink(RunningClock clock) => clock.Awake < _uncheckedUntil;

    /// <summary>
    /// Whether it could take the end of the link for this process's end. The machine may have ended the link before a stall of this
    /// process, or half a lease before the process noticed.
    /// </summary>
    public bool MayFindVanished(RunningClock clock) => clock.Awake - _granted < (3 * Lease / 2) + Grace;

    /// <summary>
    /// Whether to look into its silence now. Only knocks that begin during its lease can excuse it. A peer whose answers are merely late
    /// gets none after that, because they would slow it down further.
    /// </summary>
    public bool NeedsProbe(RunningClock clock)
    {
        if (HeldUntil <= clock.Now)
        {
            return IsSilent && Probed is null;
        }

        long silence = clock.Awake - Heard;
        if (Probed is null)
        {
            return silence >= Beat && HeldUntil < clock.RunsUntil;
        }

        return Probed != Heard && silence >= Lease / 2;
    }

    /// <summary>It has ignored all knocks since a time, the last one until now.</summary>
    public void Ignore(long since, long now) => _ignored = (since, now);

    /// <summary>Its connection has ended.</summary>
    /// <returns>Whether this process has to give up its vote.</returns>
    public bool Lose(LinkEnd end, RunningClock clock)
    {
        _stopped = clock.Now;
        _linkEnd = IsProxyDeclared && end == LinkEnd.There ? LinkEnd.Unknown : end;
        FirstRefusal = null;
        _uncheckedUntil = 0;

        // After the last knock, it may have run again. But it has not had its vote back yet: see MayHaveLostLink.
        bool wasStalled = ToleratesStalls && _linkEnd == LinkEnd.There && clock.Now < _ignored?.To + Round;
        _ignoredBeforeEnd = wasStalled ? _ignored?.From : null;
        _hadLease = wasStalled || HeldUntil + Grace > clock.Now;
        _hasYielded = Evidence.MustYield && MayFindVanished(clock);
        if (_hasYielded)
        {
            DropLease(clock.Now);
        }

        return _hasYielded;
    }

    /// <summary>Returns what a sign of its end proves, and keeps that.</summary>
    public Finding Judge(Sign sign, long now)
    {
        Finding finding = IsRefuted && sign != Sign.Replaced ? Finding.None : Evidence.Judge(sign);
        if (finding > End)
        {
            // Otherwise it may have served after its link had ended.
            bool hasStoppedWithLink = !IsRefuted && (Evidence.HasPeerYielded || (Evidence.IsClosedByPeer && _link == Route.Untold));
            _stopped = hasStoppedWithLink ? _stopped : FirstRefusal is { } refused && now - refused < Sight ? refused : now;
            _ignoredBeforeEnd = hasStoppedWithLink ? _ignoredBeforeEnd : null;
            End = finding;
            Presumed = IsVoter ? now : null;
        }

        return finding;
    }

    /// <summary>It is, or may be, running after all.</summary>
    public void Refute()
    {
        End = Finding.None;
        Paused = null;
        Presumed = null;
        IsRefuted = true;
    }

    public void Hear(RunningClock clock)
    {
        NoteRunning(clock);
        IsSilent = false;
        Steadiness.Hear(clock.Awake);
    }

    /// <summary>It has told its status in one of the groups that it shares.</summary>
    public void HearStatus(bool isVoting)
    {
        _hasVoted |= isVoting;
        _isNew = !_hasVoted;
    }

    /// <summary>Another instance says that it reaches this peer. Just after the peer has stopped, that may be old news.</summary>
    public void HearOf(RunningClock clock)
    {
        if (clock.Awake - Heard > Sight || _heardOf == Heard)
        {
            NoteRunning(clock);
            _heardOf = Heard;
        }
    }

    public Observation Observe(PeerEnd? end, RunningClock clock)
    {
        // The membership soon drops an instance that looks like an ended container.
        long sight = _hasYielded ? Lease : Sight;
        Presence presence = end switch
        {
            PeerEnd.Goodbye => Presence.EndedInSight,
            PeerEnd.Crashed when End == Finding.Vanished => Presence.Ended, // [VanishedIsOutOfSight]
            PeerEnd.Crashed when End == Finding.Ended => _stopped < HeldUntil + sight ? Presence.EndedInSight : Presence.Ended,
            _ => Paused is null ? Presence.MayBeRunning : Presence.Paused,
        };
        return new Observation(HeldUntil, GrantedUntil, presence, Paused ?? _stopped, clock.Now - HeardAt, IsGivenUp)
        {
            StalledAt = presence == Presence.Paused ? _ignored?.From : _ignoredBeforeEnd,
            HasSaidGoodbye = end == PeerEnd.Goodbye,
            IsUnlinked = _linkEnd != LinkEnd.None,
            ToleratesStalls = ToleratesStalls,
            MayHaveLostLink = MayHaveLostLink(clock),
            IsUnsteady = Steadiness.IsUnsteady,
            IsLate = Steadiness.IsLate,
            IsResponsive = presence == Presence.MayBeRunning && IsResponsive(clock),
        };
    }

    public bool IsInTouch(long now) => HeldUntil > now && GrantedUntil > now && Paused is null;

    private bool IsResponsive(RunningClock clock) => clock.Now < _lateUntil && clock.Awake - Math.Min(_granted, _answered) < Lease;

    private void NoteStall(RunningClock clock)
    {
        Steadiness.NoteStall(clock.Awake);
        Distance.Restart();
    }

    private void DropLease(long time)
    {
        HeldUntil = Math.Min(HeldUntil, time);
        _lateUntil = 0;
    }

    private void NoteRunning(RunningClock clock)
    {
        if (Paused is not null)
        {
            NoteStall(clock); // a long pause ends the link, so no gap between its questions shows it
        }

        Heard = clock.Awake;
        HeardAt = clock.Now;
        Paused = null;
        IsGivenUp = false;
        _ignored = null;
        _ignoredBeforeEnd = null;
    }
}
