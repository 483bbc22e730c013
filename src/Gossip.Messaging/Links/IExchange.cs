using Gossip.Wire;

namespace Gossip.Messaging.Links;

/// <summary>
/// One kind of exchange over the links of a messenger. Calls for one peer come one at a time and in order; those for different peers come
/// concurrently. They return quickly and do not call application code.
/// </summary>
internal interface IExchange
{
    /// <summary>A member can be reached. Comes before any of its messages. What is sent here arrives before anything else of this exchange.</summary>
    void Linked(Peer peer);

    /// <summary>Everything has arrived that the peer sent when it was linked.</summary>
    void Settled(Peer peer)
    {
    }

    /// <summary>The link has ended: the member left, failed or restarted, or the connection broke. No message of this peer follows.</summary>
    void Lost(Peer peer);

    /// <summary>Receives a message.</summary>
    /// <param name="peer">The member that sent it.</param>
    /// <param name="message">The message, valid only during the call.</param>
    /// <exception cref="WireException">The message is malformed. The link ends.</exception>
    void Receive(Peer peer, ReadOnlySpan<byte> message);

    /// <summary>A peer for which <see cref="Peer.TrySend"/> had no room has more now.</summary>
    void Drained(Peer peer)
    {
    }
}

/// <summary>The exchange that a message belongs to: its first byte on a link.</summary>
internal enum ExchangeKind : byte
{
    /// <summary>The first message on a link.</summary>
    Hello = 0,

    /// <summary>Messages to all subscribers of a topic.</summary>
    Topics = 1,

    /// <summary>Requests and their answers.</summary>
    Requests = 2,

    /// <summary>Replicated maps.</summary>
    Maps = 3,

    /// <summary>Shares of work.</summary>
    Shards = 4,

    /// <summary>The messenger of the sender ends. Without this, it may go on publishing after the link has closed.</summary>
    End = 5,
}
