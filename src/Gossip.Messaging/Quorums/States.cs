namespace Gossip.Messaging.Quorums;

/// <summary>Whether this instance answers requests.</summary>
internal enum ServiceState
{
    /// <summary>It has no majority.</summary>
    Waiting,

    /// <summary>It has a majority again, and compares its copy with each supporter.</summary>
    CatchingUp,

    /// <summary>It is current to have every write that has returned.</summary>
    Serving,
}

/// <summary>Whether this instance's own vote counts. Without it, the votes of its supporters can still let it serve.</summary>
internal enum VoteState
{
    /// <summary>It has never served.</summary>
    New,

    Voting,

    /// <summary>
    /// Another instance may have stopped counting it. That ends when the other supports it again, or is out. If the other may have taken it
    /// for ended, it must also have served again.
    /// </summary>
    Suspended,
}

/// <summary>How another instance counts when this one looks for a majority.</summary>
internal enum VoterState
{
    /// <summary>It is known, but has no vote, and no instance is known to back it.</summary>
    Uncounted,

    /// <summary>It counts against this instance while it does not support it.</summary>
    Counted,

    /// <summary>It paused or ended while it supported this instance. It cannot go on without this one, so it counts for neither side.</summary>
    Excused,

    /// <summary>It has ended, and this instance has served since.</summary>
    Dismissed,

    /// <summary>It was silent for <see cref="Contact.Patience"/>. This is the rule's only guess, and is logged.</summary>
    GivenUp,
}

/// <summary>What is known of another process.</summary>
internal enum Presence
{
    /// <summary>It answers, or its silence is unexplained.</summary>
    MayBeRunning,

    /// <summary>Its machine accepts connections, and it does not answer them.</summary>
    Paused,

    /// <summary>It has said goodbye, or crashed so soon after its last lease that no unknown instance can have its writes.</summary>
    EndedInSight,

    /// <summary>It has crashed after it had long been out of touch, or has <see cref="Finding.Vanished"/>.</summary>
    Ended,
}

/// <summary>What <see cref="Contact"/> knows of another process at one moment. Times are ticks of a <see cref="RunningClock"/>.</summary>
/// <param name="HeldUntil">The end of its lease to this process.</param>
/// <param name="GrantedUntil">The end of this process's lease to it.</param>
/// <param name="Presence">Whether it has stopped.</param>
/// <param name="StoppedAt">When it stopped, if it has.</param>
/// <param name="Silence">For how long there has been no sign of it, including pauses of this process.</param>
/// <param name="IsGivenUp">Whether the wait for it is over.</param>
internal readonly record struct Observation(
    long HeldUntil, long GrantedUntil, Presence Presence = Presence.MayBeRunning, long StoppedAt = 0, long Silence = 0, bool IsGivenUp = false)
{
    /// <summary>Since when it had not run before it was found paused, or before it ended.</summary>
    public long? StalledAt { get; init; }

    /// <summary>Whether its messenger has said its last goodbye. No status of it is lost then.</summary>
    public bool HasSaidGoodbye { get; init; }

    /// <summary>Whether its link has broken, so that it hears nothing more.</summary>
    public bool IsUnlinked { get; init; }

    /// <inheritdoc cref="Contact.ToleratesStalls"/>
    public bool ToleratesStalls { get; init; }

    /// <summary>
    /// Whether this process has just stalled, and its machine may have ended the link meanwhile. The other may then take it for ended.
    /// An answer, the end of the link, or running for a lease settles that.
    /// </summary>
    public bool MayHaveLostLink { get; init; }

    public bool IsInTouch(long now) => HeldUntil > now && GrantedUntil > now && Presence == Presence.MayBeRunning;
}
