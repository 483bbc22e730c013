using Gossip.Detection;
using Gossip.Members;

namespace Gossip.Synchronization;

/// <summary>Asks the members that this node has not heard of since a long pause of its own, and suspects those that are silent.</summary>
internal sealed class DoubtedMembers(NodeContext node, LongPause pause, Pinger pinger, MembershipMailbox mailbox)
{
    private const int AskedConcurrently = 64;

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
