namespace Gossip.Simulation.Exploration.Invariants;

/// <summary>
/// A member that left does not come back through stale news. A node that knows that it left lists it as live again only if a node of that
/// name has started since. After a node has forgotten the member, it no longer knows that it left.
/// </summary>
/// <remarks>
/// News of an earlier life is accepted if its incarnation is higher than that of the goodbye: a node starts at incarnation 1, and may leave
/// before it learns the incarnation of its earlier life. The protocol cannot distinguish such news from a refutation.
/// </remarks>
internal sealed class LeftStaysLeft : Invariant
{
    public override string Name => "left stays left";

    public override void OnMemberChanged(WatchedNode node, Member? before, Member? after)
    {
        if (before is not { State: MemberState.Left } || after is not { IsLive: true })
        {
            return;
        }

        IReadOnlyList<NodeLife> lives = Monitor.LivesOf(after.Name);
        if (lives.Count > 0 && lives[^1] is { HasLeft: true } last
            && last.EndPoint.Equals(before.ListedEndPoint)
            && before.Incarnation >= last.LeftWith
            && !IsNewsOfAnEarlierLife(lives, last, after))
        {
            Break(node, $"{before} is back as {after}, but no node of that name has started since {last} left at incarnation {last.LeftWith}.");
        }
    }

    private static bool IsNewsOfAnEarlierLife(IReadOnlyList<NodeLife> lives, NodeLife last, Member news)
    {
        foreach (NodeLife life in lives)
        {
            if (life != last && news.Incarnation > last.LeftWith && news.Incarnation <= life.Incarnation)
            {
                return true;
            }
        }

        return false;
    }
}
