namespace Gossip.Simulation.Exploration.Invariants;

/// <summary>
/// A node lists itself as alive from its start until it leaves. It never lists itself as suspect or failed, and never forgets itself.
/// After it has left, it never lists itself as alive again.
/// </summary>
internal sealed class EveryoneIsAliveToItself : Invariant
{
    public override string Name => "a node is alive to itself";

    public override void OnMemberChanged(WatchedNode node, Member? before, Member? after)
    {
        if (!string.Equals((after ?? before)!.Name, node.Name, StringComparison.Ordinal))
        {
            return;
        }

        if (after is null)
        {
            Break(node, $"It forgot itself, {before}.");
        }
        else if (before is not null && after.State != (node.Life.HasLeft ? MemberState.Left : MemberState.Alive))
        {
            Break(node, $"It lists itself as {after}{(node.Life.HasLeft ? " although it has left" : "")}.");
        }
        else if (!after.ListedEndPoint.Equals(node.EndPoint)
            && !after.ListedEndPoint.Equals(before?.ListedEndPoint)) // it may not have noticed that it moved
        {
            Break(node, $"It lists itself as {after}.");
        }
    }
}
