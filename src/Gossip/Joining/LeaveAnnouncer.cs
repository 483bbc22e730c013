using Gossip.Links;
using Gossip.Members;
using Gossip.Pings;
using Gossip.Synchronization;

namespace Gossip.Joining;

/// <summary>
/// Makes sure that a goodbye is received. Sends it directly to a few members, together with a ping. An ack means that the packet, and with
/// it the goodbye, has arrived. Gossip spreads it from there. Where no packet passes, it is enough that a member has read it on its link.
/// </summary>
internal sealed class LeaveAnnouncer(NodeContext node, Introductions introductions, Pinger pinger, MemberLinks links, Random random)
{
    /// <summary>The number of members that are told in each further attempt. Many of them may be leaving too.</summary>
    private const int MostReceivers = 64;

    /// <summary>Tells members until one of them has received the goodbye.</summary>
    /// <returns>Whether a member received it, or there was none to tell; <see langword="false"/> if the time ran out.</returns>
    public async Task<bool> AnnounceAsync(CancellationToken cancellationToken)
    {
        for (int count = node.Options.GossipNodes; !cancellationToken.IsCancellationRequested; count = MostReceivers)
        {
            NodeAddress[] receivers = node.Local.HasNamesake ? [] : ChooseReceivers(count);
            if (receivers.Length == 0)
            {
                return true;
            }

            bool[] heard = await Task.WhenAll(receivers.Select(receiver => pinger.SayGoodbyeAsync(receiver, cancellationToken)));
            if (heard.Contains(true) || await links.HasReadGoodbyeAsync(cancellationToken))
            {
                return true;
            }

            // Members that are leaving too may wait for this one. They send no ack, so there is none to wait for.
            await Task.WhenAll(node.Table.Snapshot.Departed
                .Where(member => member.State == MemberState.Left && !node.Local.IsHere(member))
                .Take(MostReceivers)
                .Select(member => pinger.SayGoodbyeAsync(member.ListedAddress, new CancellationToken(canceled: true))));
        }

        return false;
    }

    /// <summary>Returns a few members, and all nodes that may know this one as a member without its knowledge.</summary>
    private NodeAddress[] ChooseReceivers(int count)
    {
        MemberSnapshot snapshot = node.Table.Snapshot;
        IEnumerable<Member> members = snapshot.InRandomOrder(random).Where(member => !node.Local.IsHere(member)).Take(count);
        return [.. members.Select(member => member.ListedAddress), .. introductions.Pending(snapshot)];
    }
}
