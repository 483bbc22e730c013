namespace Gossip.Load.JoinStorms;

/// <summary>Where a node stands in a join storm (protocol section 10). If several states apply, the first one counts.</summary>
internal enum StormState
{
    /// <summary>This node has joined a large cluster. Its seed announces it, and it waits until their views agree.</summary>
    AwaitingSeed,

    /// <summary>This node is fetching a batch that another node has offered.</summary>
    FetchingBatch,

    /// <summary>Members arrive too fast, and they enter the cluster at this node. It will offer them as a batch.</summary>
    CollectingBatch,

    /// <summary>The arrivals have slowed down, but this node has yet to offer the last ones.</summary>
    FinishingBatch,

    /// <summary>Members arrive too fast, and a batch is being collected elsewhere, or is spreading.</summary>
    AwaitingBatch,

    /// <summary>The recent arrivals still count, but no further batch is expected.</summary>
    Subsiding,

    /// <summary>Members arrive slowly enough to be announced one by one.</summary>
    Calm,
}

/// <summary>What each <see cref="StormState"/> changes.</summary>
internal static class StormStates
{
    /// <summary>Returns whether members that arrive are left to a batch, instead of being announced.</summary>
    public static bool WithholdsArrivals(this StormState state) => state is not (StormState.FinishingBatch or StormState.Calm);

    /// <summary>Returns whether a batch is to be expected. Until it comes, all views differ, so they are not compared.</summary>
    public static bool ExpectsBatch(this StormState state) => state is not (StormState.Subsiding or StormState.Calm);
}
