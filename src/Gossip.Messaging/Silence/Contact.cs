namespace Gossip.Messaging.Silence;

/// <summary>
/// What a peer's silence means, judged once for the process. Each side asks the other for a lease again and again, and a peer that no longer answers is
/// paused, ended, gone, or just out of touch. Times are ticks of a <see cref="RunningClock"/>. Guarded by <see cref="Leases"/>.
/// </summary>
internal sealed class Contact
{
    /// <summary>How often a process checks that it runs. Every second beat asks for leases.</summary>
    public const long Beat = 100 * TimeSpan.TicksPerMillisecond;

    /// <summary>How long an answer holds, from its question on. A process that has not run for half of this was paused.</summary>
    public const long Lease = 750 * TimeSpan.TicksPerMillisecond;

    /// <summary>After this silence a peer is gone, unless a registry says that it may be running.</summary>
    public const long Patience = 15 * TimeSpan.TicksPerSecond;

    /// <summary>What it has last said of each group.</summary>
    public Dictionary<ulong, Standing> Standings { get; } = [];

    /// <summary>When this process asked last.</summary>
    public long Asked { get; set; }

    /// <summary>The end of its lease to this process.</summary>
    public long HeldUntil { get; set; }

    /// <summary>The end of this process's lease to it, which is never earlier than the end that it knows.</summary>
    public long GrantedUntil { get; set; }

    /// <summary>The <see cref="RunningClock.Awake"/> of the last sign that it runs.</summary>
    public long Heard { get; private set; }

    /// <summary>The <see cref="Links.Connection.LastHeard"/> that was seen last.</summary>
    public long LastArrival { get; set; }

    /// <summary>When its last connection ended.</summary>
    public long Lost { get; set; }

    /// <summary>Since when it has not run, if it is known to be paused.</summary>
    public long? Paused { get; set; }

    /// <summary>Whether the wait for it is over, although its end is not known.</summary>
    public bool IsGone { get; set; }

    /// <summary>Whether the <see cref="Knocker"/> looks into its silence.</summary>
    public bool IsKnockedAt { get; set; }

    public void Hear(long awake) => (Heard, Paused, IsGone) = (awake, null, false);

    public bool IsInTouch(long now) => HeldUntil > now && GrantedUntil > now && Paused is null;
}
