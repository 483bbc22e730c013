using Gossip.Members;

namespace Gossip.Load;

/// <summary>The states of a node's load. Several may hold together.</summary>
[Flags]
internal enum LoadStates
{
    None = 0,

    /// <summary>The cluster <see cref="ClusterScale.IsLarge"/>.</summary>
    Large = 1,

    /// <summary>A timer of this node has recently been late, so it may have missed answers too.</summary>
    Late = 2,

    /// <summary>The cluster is large, and a second sign of overload has come before the <see cref="WorkBudget"/> had recovered.</summary>
    Overloaded = 4,

    /// <summary>Members arrive too fast to be announced one by one.</summary>
    JoinStorm = 8,

    /// <summary>This node is overloaded, and has been in a join storm since its budget was last whole.</summary>
    OverloadedByStorm = 16,
}

/// <summary>What a node does differently under load. The <see cref="LoadTable"/> says when.</summary>
internal enum LoadResponse
{
    /// <summary>A silent member is probed a second time before it is suspected.</summary>
    ProbeTwice,

    /// <summary>An older claim to a name raises no suspicion, even if the holder seems silent.</summary>
    IgnoreOlderClaims,

    /// <summary>
    /// A backlog of updates is left to the probes. Gossiping it would starve this node's streams, and spend its time on updates that are
    /// about to be replaced.
    /// </summary>
    SkipGossipOfBacklog,

    /// <summary>Queued accusations count towards a join storm.</summary>
    CountAccusations,

    /// <summary>If several links break together, hundreds of members may have ended. They are left to the probes.</summary>
    SkipChecksOfManyCrashes,

    /// <summary>
    /// This node does not insist on its name. Another node with that name is most likely itself before a restart, and hundreds of members
    /// have one.
    /// </summary>
    PostponeOwnClaim,

    /// <summary>
    /// Beside a backlog of accusations, the updates of others are only gossiped. In a wave of restarts, each pushed verdict would make
    /// every node check a member that is about to return.
    /// </summary>
    SkipPushesInRestarts,

    /// <summary>This node announces only its own accusations.</summary>
    SkipAccusationsOfOthers,

    /// <summary>Members whose processes may have ended are left to the probes.</summary>
    SkipChecksOfCrashes,

    /// <summary>A claim to a name gets a single ping. After a mass restart, there is a claim to every name.</summary>
    PingClaimsOnce,

    /// <summary>Each arrival counts several times towards a join storm.</summary>
    CountArrivalsMore,

    /// <summary>
    /// Answered probes do not lower the health score to 0. They run on the receiving thread, and are on time even while all streams are
    /// stuck.
    /// </summary>
    ProbeLessOften,

    /// <summary>Only an answer of the seed ends the wait for it. The seed of a wave is the busiest node of all.</summary>
    WaitForSilentSeed,

    /// <summary>
    /// The next comparison waits several times as long as a fetch has taken. Hundreds of slow fetches would make the joins time out.
    /// </summary>
    RestAfterFetch,
}

/// <summary>Says what each state of load changes. Section 10 of the protocol has the same table.</summary>
internal static class LoadTable
{
    /// <summary>Returns the states that must all hold for a response.</summary>
    public static LoadStates StatesFor(LoadResponse response) => response switch
    {
        LoadResponse.ProbeTwice => LoadStates.Late,
        LoadResponse.IgnoreOlderClaims => LoadStates.Late,
        LoadResponse.SkipGossipOfBacklog => LoadStates.Late,
        LoadResponse.CountAccusations => LoadStates.Late | LoadStates.Large,
        LoadResponse.SkipChecksOfManyCrashes => LoadStates.Late | LoadStates.Large,
        LoadResponse.PostponeOwnClaim => LoadStates.JoinStorm,
        LoadResponse.SkipPushesInRestarts => LoadStates.JoinStorm,
        LoadResponse.SkipAccusationsOfOthers => LoadStates.Late | LoadStates.JoinStorm,
        LoadResponse.SkipChecksOfCrashes => LoadStates.Late | LoadStates.JoinStorm,
        LoadResponse.PingClaimsOnce => LoadStates.Late | LoadStates.JoinStorm,
        LoadResponse.CountArrivalsMore => LoadStates.Overloaded,
        LoadResponse.ProbeLessOften => LoadStates.OverloadedByStorm,
        LoadResponse.WaitForSilentSeed => LoadStates.Overloaded,
        LoadResponse.RestAfterFetch => LoadStates.OverloadedByStorm,
        _ => throw new ArgumentOutOfRangeException(nameof(response)),
    };
}
