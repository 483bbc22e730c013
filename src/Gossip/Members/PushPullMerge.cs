namespace Gossip.Members;

/// <summary>
/// Merges another node's state. This may bring forward what this node would hear anyway, but never declares a member dead immediately.
/// </summary>
internal sealed class PushPullMerge(RuleContext node, AliveRule alive, SuspectRule suspect, DeadRule dead)
{
    /// <summary>Up to this many new members are gossiped one by one, whatever the size of the cluster.</summary>
    private const int SmallBatch = 32;

    /// <returns>The reason why the state was refused, or <see langword="null"/> when it was merged.</returns>
    public string? Apply(ReadOnlySpan<RemoteMember> remote)
    {
        if (VersionVerification.FindFault(node.Table, remote) is { } fault)
        {
            return fault;
        }

        bool passOn = !IsLargeBatch(remote);
        foreach (ref readonly RemoteMember member in remote)
        {
            Apply(member, passOn);
        }

        if (node.Local.AwaitsFirstState && !passOn)
        {
            // A join that brings this many is followed up only if the view goes on growing: each exchange with a large cluster is costly.
            node.Table.SizeLastCompared = node.Table.LiveCount;
        }

        node.Local.AwaitsFirstState = false;
        return null;
    }

    /// <summary>
    /// Whether the state brings too many new members to gossip each of them. Other nodes learn of them in exchanges of their own, which follow
    /// soon because the view has grown so much (protocol section 10).
    /// </summary>
    private bool IsLargeBatch(ReadOnlySpan<RemoteMember> remote)
    {
        int newcomers = 0;
        foreach (ref readonly RemoteMember member in remote)
        {
            newcomers += member.State == MemberState.Alive && !node.Table.TryFind(member.News.Name, out _) ? 1 : 0;
        }

        return node.Rules.FollowUpJoins && newcomers > Math.Max(SmallBatch, node.Table.LiveCount / 10);
    }

    private void Apply(in RemoteMember member, bool passOn)
    {
        AliveNews news = member.News;
        switch (member.State)
        {
            case MemberState.Alive:
                alive.Apply(news, passOn);
                break;
            case MemberState.Left when !node.Table.TryFind(news.Name, out _):
                // It left long ago, and only others remember it. If its goodbye were kept, it would remove the node when it comes back.
                break;
            case MemberState.Left:
                // A goodbye that others report may be from an earlier life, before the member came back.
                dead.Apply(new Accusation(news.Name, news.Name, news.Incarnation), isHearsay: true);
                break;
            default:
                // Even a member that the other node believes to be dead gets time to refute: the other node may have been cut off.
                suspect.Apply(new Accusation(news.Name, node.Local.Name, news.Incarnation));
                break;
        }
    }
}
