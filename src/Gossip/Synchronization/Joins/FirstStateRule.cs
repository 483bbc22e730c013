using Gossip.Wire;

namespace Gossip.Synchronization.Joins;

/// <summary>Decides whether a new node has the state, and which members it asks otherwise. It has no I/O and no clock.</summary>
internal static class FirstStateRule
{
    /// <summary>The number of members that are asked when only marked states have come. In a new cluster, none has a better one.</summary>
    private const int MostAsked = 3;

    /// <summary>Returns the mark of a state that this node is about to read.</summary>
    /// <param name="hasHadState">Whether this node has ever merged an unmarked state.</param>
    /// <param name="hasTried">Whether its first attempt to join in the background has ended, or it makes none.</param>
    /// <param name="calls">The number of calls under way that join, or wait for a state.</param>
    /// <param name="received">What it has received. If the state was withheld, its own is not the cluster's after its wait either.</param>
    public static StateMark MarkOf(bool hasHadState, bool hasTried, int calls, ReceivedState received)
    {
        bool isJoining = !hasTried || calls > 0 || received == ReceivedState.Withheld;
        return isJoining && !hasHadState ? StateMark.Joining : StateMark.None;
    }

    /// <summary>Returns what a node has after one more state. A mark of a later version counts as none.</summary>
    public static ReceivedState After(ReceivedState before, StateMark mark)
    {
        ReceivedState received = mark switch
        {
            StateMark.Joining => ReceivedState.OfJoiningNodes,
            StateMark.Withheld => ReceivedState.Withheld,
            _ => ReceivedState.Unmarked,
        };
        return received > before ? received : before;
    }

    /// <summary>Returns how many members to ask next, concurrently. Without any state, all are asked, one after the other.</summary>
    public static int CountToAsk(ReceivedState received, int asked) => received switch
    {
        ReceivedState.Nothing => 1,
        ReceivedState.Unmarked => 0,
        _ => Math.Max(0, MostAsked - asked),
    };

    /// <summary>
    /// Orders members by how likely they give the state: suspects last, and otherwise the oldest first. A member whose run is not known
    /// is of an earlier version, or another program, and counts as the oldest.
    /// </summary>
    public static IEnumerable<Member> BestFirst(IEnumerable<Member> members, NodeRun own) => members
        .OrderBy(member => member.State != MemberState.Alive)
        .ThenBy(member => member.Run.IsKnown ? unchecked((int)(member.Run.Order - own.Order)) : int.MinValue);
}

/// <summary>What the states that a node has received tell about the cluster's state. A later value outweighs an earlier one.</summary>
internal enum ReceivedState
{
    Nothing,

    /// <summary>All senders were still joining, as in a new cluster.</summary>
    OfJoiningNodes,

    /// <summary>A sender has a state that it could not send.</summary>
    Withheld,

    /// <summary>A state that ends the wait.</summary>
    Unmarked,
}
