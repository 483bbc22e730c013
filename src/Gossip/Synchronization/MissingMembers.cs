using Gossip.Detection;
using Gossip.Members;

namespace Gossip.Synchronization;

/// <summary>
/// Asks the members that others no longer name after a long pause of this node, and suspects those that do not answer. If all nodes were paused
/// together, with their machine, none of them names the others at first, and all are there.
/// </summary>
internal sealed class MissingMembers(NodeContext node, LongPause pause, Pinger pinger, MembershipMailbox mailbox)
{
    private const int AskedConcurrently = 16;

    public async Task AskAsync(CancellationToken cancellationToken)
    {
        foreach (Member[] some in pause.TakeMissing().Chunk(AskedConcurrently))
        {
            await Task.WhenAll(some.Where(pause.IsInDoubt).Select(member => AskAsync(member, cancellationToken)));
        }
    }

    private async Task AskAsync(Member member, CancellationToken cancellationToken)
    {
        long asked = node.Time.GetTimestamp();
        if (await pinger.AnswersAsync(member, thoroughly: false, cancellationToken))
        {
            pause.Heard(member, asked);
        }
        else if (!cancellationToken.IsCancellationRequested)
        {
            mailbox.Post(new MembershipCommand.SuspectUnresponsive(member.Name, member.Incarnation, SuspicionReason.NoAnswer));
        }
    }
}
