namespace Gossip.Messaging.Snapshots;

/// <summary>
/// Judges the entries that a new instance has got before its quorum. While it waited, an instance that it has never met may have taken
/// their snapshot over, and served. It has no clock, lock or I/O.
/// </summary>
internal static class EarlyCopyRule
{
    /// <summary>In ticks. Entries whose snapshot was last seen longer ago are not passed on.</summary>
    public const long LongestUnchecked = 3 * TimeSpan.TicksPerSecond;

    /// <param name="facts">The facts after the folder was read.</param>
    /// <param name="hasLoaded">Whether this instance has loaded a snapshot itself.</param>
    /// <param name="found">What the folder has now.</param>
    public static EarlyCopy Judge(LoadFacts facts, bool hasLoaded, FoundSnapshot found) => found switch
    {
        _ when !facts.ReliesOnSnapshot => EarlyCopy.Valid,
        FoundSnapshot.None or FoundSnapshot.Another when facts.IsAlone && hasLoaded => EarlyCopy.Outdated,
        FoundSnapshot.None => EarlyCopy.Doubtful,
        FoundSnapshot.Unreadable when hasLoaded => EarlyCopy.Doubtful,
        _ => EarlyCopy.Valid,
    };
}

/// <summary>Which current snapshot the folder has, compared with the one that was loaded first.</summary>
internal enum FoundSnapshot
{
    None,
    Same,
    Another,
    Unreadable,
}

/// <summary>What the entries are worth that a new instance has got before its quorum.</summary>
internal enum EarlyCopy
{
    Valid,

    /// <summary>They are discarded.</summary>
    Outdated,

    /// <summary>
    /// The folder cannot be read, or another new instance has them too and would bring them back. That one may have the snapshot, so this
    /// one waits. If that settles nothing, they are served with an error.
    /// </summary>
    Doubtful,
}
