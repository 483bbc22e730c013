using Gossip.Messaging.Links;

namespace Gossip.Messaging.Topics;

/// <summary>
/// Decides when subscribers get a notice of unknown size: when a publisher ends without a goodbye to this node, and when two peers meet that have
/// run apart for longer than messages are kept. It has no state: all is in <see cref="Peers"/>. Guarded by <see cref="TopicExchange"/>.
/// </summary>
/// <remarks>
/// A publisher can end that never had a connection with this node: it ended while this node joined, or the network was divided. So each node
/// reports ends to the peers that were running when the last message came.
/// </remarks>
/// <param name="peers">The peers.</param>
/// <param name="time">The clock.</param>
/// <param name="notify">Gives the notice about a publisher, and says whether that may be of this node's application.</param>
internal sealed class GapRule(Peers peers, TimeProvider time, Action<Member, bool> notify)
{
    public void Linked(Connection connection)
    {
        if (connection.FollowsGap)
        {
            // Whatever its application: publishers of ours may have lived and ended on its side.
            notify(connection.Member, true);
        }

        foreach (Peer ended in peers.All.Where(peer => peer is { End: not null, Since: { } since } && time.GetElapsedTime(since) < Peers.Memory))
        {
            Report(ended, [connection]);
        }
    }

    public void Ended(Peer peer)
    {
        if (peer.End != PeerEnd.Goodbye)
        {
            notify(peer.Member, peer.IsOfApplication);
        }

        Report(peer, peers.Connections);
    }

    /// <summary>A peer reports the end of a publisher. That is news unless this node sees, or has seen, that end itself.</summary>
    public void Heard(Peer witness, ulong instance, Member publisher)
    {
        if (peers.Find(instance, publisher.Name) is var known and (null or { End: PeerEnd.OutOfReach }))
        {
            notify(publisher, (known ?? witness).IsOfApplication);
        }
    }

    private static void Report(Peer ended, IEnumerable<Connection> connections)
    {
        long lastMessage = ended.Notes<Publisher>().LastMessage;
        foreach (Connection connection in connections.Where(connection => connection.Peer != ended && connection.Peer.Started <= lastMessage))
        {
            connection.Send(ExchangeKind.Topics, TopicMessage.Gone(ended));
        }
    }
}
