namespace Gossip.Members;

/// <summary>
/// Merges another node's state. This may bring forward what this node would hear anyway, but never declares a member dead immediately.
/// </summary>
internal sealed class PushPullMerge(RuleContext node, AliveRule alive, SuspectRule suspect, DeadRule dead)
{
    /// <param name="remote">The members of the state.</param>
    /// <param name="partner">The node that this one has fetched them from to repair its view; <see langword="null"/> for a push/pull.</param>
    /// <returns>The reason why the state was refused, or <see langword="null"/> when it was merged.</returns>
    public string? Apply(ReadOnlySpan<RemoteMember> remote, string? partner = null)
    {
        if (VersionVerification.FindFault(node.Table, remote) is { } fault)
        {
            return fault;
        }

        int changes = 0;
        foreach (ref readonly RemoteMember member in remote)
        {
            changes += member.State == MemberState.Alive && IsNewer(member.News) ? 1 : 0;
        }

        foreach (ref readonly RemoteMember member in remote)
        {
            if (partner is null || node.Local.Is(member.News.Name))
            {
                Apply(member, changes);
            }
            else
            {
                Repair(member, changes, partner);
            }
        }

        return null;
    }

    private bool IsNewer(in AliveNews news) => !node.Table.TryFind(news.Name, out MemberRecord? record) || news.Incarnation > record.Current.Incarnation;

    /// <summary>Applies the news that this node has missed. Suspicions are left to gossip, and what the partner has missed to its own repair.</summary>
    private void Repair(in RemoteMember member, int changes, string partner)
    {
        AliveNews news = member.News;
        switch (member.State)
        {
            case MemberState.Alive when news.Name == partner:
            case MemberState.Left:
                Apply(member, changes);
                break;
            case MemberState.Alive when IsNewer(news):
                // When hundreds of members move, every node would ask every former address. The partner has accepted the move already.
                alive.Apply(news, changes, isVerified: changes > NewsFlood.Few || node.Effects.IsFlooded);
                break;
            case MemberState.Failed when news.Name != partner:
                dead.Apply(new Accusation(news.Name, partner, news.Incarnation));
                break;
        }
    }

    private void Apply(in RemoteMember member, int changes)
    {
        AliveNews news = member.News;
        switch (member.State)
        {
            case MemberState.Alive:
                alive.Apply(news, together: changes);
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
