namespace Gossip.Messaging.Majority;

/// <summary>Whether this instance answers requests.</summary>
internal enum ServiceState
{
    /// <summary>It has no majority.</summary>
    Waiting,

    /// <summary>It has a majority again, and compares its copy with each supporter.</summary>
    CatchingUp,

    /// <summary>It is current: it has every write that has returned.</summary>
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

    /// <summary>
    /// It paused or ended while it supported this instance. It cannot go on without this one, so it counts for neither side.
    /// </summary>
    Excused,

    /// <summary>It has ended, and this instance has served since.</summary>
    Dismissed,

    /// <summary>It was silent for <see cref="Links.Contact.Patience"/>. This is the rule's only guess, and is logged.</summary>
    GivenUp,
}
