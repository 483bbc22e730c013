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
    public long GrantedUntil { get; set; }

    /// <summary>The <see cref="RunningClock.Awake"/> of the last sign that it runs.</summary>
    public long Heard { get; private set; }

    /// <summary>The <see cref="RunningClock.Now"/> of the same.</summary>
    public long HeardAt { get; private set; }

    /// <summary>Whether it has sent nothing for a lease. Can be read from any thread.</summary>
    public bool IsSilent { get => _isSilent; set => _isSilent = value; }

    /// <summary>The <see cref="Connection.LastHeard"/> that was seen last.</summary>
    public long LastArrival { get; set; }

    /// <summary>When its last connection ended.</summary>
    public long Lost { get; set; }

    /// <summary>Since when it has not run, if it is known to be paused.</summary>
    public long? Paused { get; set; }

    /// <summary>Whether the wait for it is over, although its end is not known.</summary>
    public bool IsGivenUp { get; set; }

    /// <summary>Whether the <see cref="PauseDetector"/> looks into its silence.</summary>
    public bool IsProbed { get; set; }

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
        Presence presence = end switch
        {
            PeerEnd.Goodbye => Presence.EndedInSight,
            PeerEnd.Crashed => Lost < HeldUntil + Sight ? Presence.EndedInSight : Presence.Ended,
            _ => Paused is null ? Presence.MayBeRunning : Presence.Paused,
        };
        return new Observation(HeldUntil, GrantedUntil, presence, Paused ?? Lost, now - HeardAt, IsGivenUp);
    }

    public bool IsInTouch(long now) => HeldUntil > now && GrantedUntil > now && Paused is null;
}
