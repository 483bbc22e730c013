using Gossip.Detection;
using Gossip.Members;

namespace Gossip.Synchronization;

/// <summary>
/// Keeps dead members from coming back out of an old table. If one node may have forgotten a member that another still lists, the member itself is
/// asked. If it is silent, the node that lists it suspects it.
/// </summary>
internal sealed class DoubtedMembers(NodeContext node, LongPause pause, AbsentMembers absent, Pinger pinger, MembershipMailbox mailbox)
{
    private const int AskedConcurrently = 64;

    /// <summary>Removes from another node's state the members that this node has seen fail, unless they answer.</summary>
    public async Task RemoveDeadAsync(List<RemoteMember> state, NodeAddress sender, CancellationToken cancellationToken)
    {
        Member[] forgotten =
            [.. state.Where(member => member.State == MemberState.Alive && absent.HasFailed(member.News)).Select(member => member.News.ToMember(member.State, node.Time))];
        foreach (Member silent in await FindSilentAsync(forgotten, cancellationToken))
        {
            state.RemoveAll(member => member.News.Name == silent.Name);
            pinger.SendSuspicion(silent, sender);
        }
    }

    /// <summary>Asks the members that this node has not heard of since a long pause of its own.</summary>
    public async Task AskAfterPauseAsync(CancellationToken cancellationToken)
    {
        foreach (Member silent in await FindSilentAsync(pause.HasDoubts ? [.. node.Table.Snapshot.Where(pause.IsInDoubt)] : [], cancellationToken))
        {
            mailbox.Post(new MembershipCommand.SuspectUnresponsive(silent.Name, silent.Incarnation, SuspicionReason.NoAnswer));
        }
    }

    private async Task<List<Member>> FindSilentAsync(Member[] members, CancellationToken cancellationToken)
    {
        List<Member> silent = [];
        foreach (Member[] some in members.Chunk(AskedConcurrently))
        {
            await Task.WhenAll(some.Select(AskAsync));
            cancellationToken.ThrowIfCancellationRequested();
        }

        return silent;

        async Task AskAsync(Member member)
        {
            long asked = node.Time.GetTimestamp();
            if (await pinger.AnswersAsync(member, thoroughly: true, cancellationToken))
            {
                pause.Heard(member, asked);
            }
            else if (node.Time.GetElapsedTime(asked) < 3 * node.Options.ProbeTimeout || !pause.IsInDoubt(member))
            {
                silent.Add(member); // a wait that took longer shows that this node was paused again
            }
        }
    }
}
