using Gossip.Links;
using Gossip.Messaging.Links;

namespace Gossip.Messaging.Silence;

/// <summary>
/// What a peer's silence means, judged once for the process. Each side asks the other for a lease again and again, and a peer that no longer answers is
/// paused, ended, given up, or just out of touch. Times are ticks of a <see cref="RunningClock"/>. Guarded by <see cref="Leases"/>.
/// </summary>
internal sealed class Contact
{
    /// <summary>How often a process checks that it runs. Every second beat asks for leases.</summary>
    public const long Beat = 100 * TimeSpan.TicksPerMillisecond;

    /// <summary>How long an answer holds, from its question on. A process that has not run for half of this was paused.</summary>
    public const long Lease = 750 * TimeSpan.TicksPerMillisecond;

    /// <summary>After this silence a peer is given up, unless a registry says that it may be running.</summary>
    public const long Patience = 15 * TimeSpan.TicksPerSecond;

    /// <summary>After this silence, a peer is about to give this process up if the registry no longer lists it. The rest is for leases to end.</summary>
    public const long Overdue = Patience - (2 * Lease);

    /// <summary>In a longer pause, this process's entry in the registry may have expired.</summary>
    public const long LongPause = Patience / 2;

    /// <summary>The membership keeps a silent member for longer than this, and no newcomer becomes ready without a link with each member.</summary>
    private const long Sight = 4 * Lease;

    private volatile bool _isSilent;
    private volatile bool _isNew;
    private bool _hasVoted;
    private Route _link;
    private LinkEnd _linkEnd;
    private bool _hadLease;
    private bool _hasYielded;

    /// <summary>The <see cref="RunningClock.Awake"/> at which it was last granted a lease.</summary>
    private long _granted;

    /// <summary>When its last connection ended. Once its end is found: from when on it has not served.</summary>
    private long _stopped;

    /// <summary>Equals <see cref="Heard"/> while the last sign came from another instance.</summary>
    private long _heardOf;

    /// <summary>What it has last said of each group.</summary>
    public Dictionary<ulong, Status> Statuses { get; } = [];

    /// <summary>Whether it shares something, and has never served. Can be read from any thread.</summary>
    public bool IsNew => _isNew;

    /// <summary>When this process asked last.</summary>
    public long Asked { get; set; }

    /// <summary>The end of its lease to this process.</summary>
    public long HeldUntil { get; set; }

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

    /// <summary>When the <see cref="RouteFinder"/> may try next.</summary>
    public long RouteDue { get; set; }

    /// <inheritdoc cref="Evidence.IsVoter"/>
    public bool IsVoter { get; set; }

    public Evidence Evidence => new(Outgoing, _link, _linkEnd, _hadLease, IsVoter);

    /// <summary>When its machine first refused a connection since the last one was lost. The verdict takes a moment longer.</summary>
    public long? FirstRefusal { get; set; }

    /// <summary>What is known of its end.</summary>
    public Finding End { get; private set; }

    /// <summary>When it was found ended or paused, until a registry has confirmed or refuted that. Without one, for a beat.</summary>
    public long? Presumed { get; set; }

    /// <summary>Whether the signs have been wrong since its last connection began.</summary>
    public bool IsRefuted { get; private set; }

    /// <summary>Since when it has not run, if it is known to be paused.</summary>
    public long? Paused { get; set; }

    /// <summary>Whether the wait for it is over, although its end is not known.</summary>
    public bool IsGivenUp { get; set; }

    /// <summary>Whether the <see cref="PauseDetector"/> looks into its silence.</summary>
    public bool IsProbed { get; set; }

    public void Link(Connection connection, bool isBehindProxy)
    {
        IsProxyDeclared = isBehindProxy || connection.Abilities.HasFlag(Abilities.BehindProxy);
        Links++;
        _link = connection.Route;
        _linkEnd = LinkEnd.None;
        Outgoing = IsProxyDeclared ? Route.Proxied : connection.IsDialled || _link == Route.Untold ? _link : null;
        RouteDue = 0;
        Asked = 0;
        End = Finding.None;
        Presumed = null;
        IsRefuted = false;
    }

    /// <summary>It has asked for a lease, at a time of its own clock.</summary>
    public void Grant(RunningClock clock, long asked)
    {
        GrantedUntil = clock.Now + Lease;
        _granted = clock.Awake;
        Lead = asked - clock.Now;
    }

    /// <summary>Its connection has ended.</summary>
    /// <returns>Whether this process has to give up its vote.</returns>
    public bool Lose(LinkEnd end, RunningClock clock)
    {
        _stopped = clock.Now;
        _linkEnd = IsProxyDeclared && end == LinkEnd.There ? LinkEnd.Unknown : end;
        FirstRefusal = null;
        _hadLease = HeldUntil > clock.Now;

        // The machine may have ended the link before a pause of this process, or half a lease before the process noticed.
        _hasYielded = Evidence.MustYield && clock.Awake - _granted < 3 * Lease / 2;
        if (_hasYielded)
        {
            HeldUntil = Math.Min(HeldUntil, clock.Now);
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

    public void Hear(RunningClock clock) => (Heard, HeardAt, Paused, IsGivenUp, IsSilent) = (clock.Awake, clock.Now, null, false, false);

    public void Hear(ulong group, Status status)
    {
        Statuses[group] = status;
        _hasVoted |= status.Is(OwnState.Voting);
        _isNew = !_hasVoted;
    }

    /// <summary>Another instance says that it reaches this peer. Just after the peer has stopped, that may be old news.</summary>
    public void HearOf(RunningClock clock)
    {
        if (clock.Awake - Heard > Sight || _heardOf == Heard)
        {
            (Heard, HeardAt, Paused, IsGivenUp, _heardOf) = (clock.Awake, clock.Now, null, false, clock.Awake);
        }
    }

    public Observation Observe(PeerEnd? end, long now)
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
        return new Observation(HeldUntil, GrantedUntil, presence, Paused ?? _stopped, now - HeardAt, IsGivenUp);
    }

    public bool IsInTouch(long now) => HeldUntil > now && GrantedUntil > now && Paused is null;
}
