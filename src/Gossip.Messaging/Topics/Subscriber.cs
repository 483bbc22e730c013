using Gossip.Messaging.Links;

namespace Gossip.Messaging.Topics;

/// <summary>Another member, and what it gets of this node's messages. Guarded by <see cref="TopicExchange"/>.</summary>
internal sealed class Subscriber(Peer peer, long end)
{
    /// <summary>Whether some messages were no longer in the log when it was their turn.</summary>
    private bool _hasMissed;

    public Peer Peer => peer;

    /// <summary>The topics that it subscribes to.</summary>
    public HashSet<LocalTopic> Topics { get; } = [];

    /// <summary>The topics of which it still has to get older messages, and the number of the first one.</summary>
    public Dictionary<LocalTopic, ulong> Older { get; } = [];

    /// <summary>Whether it gets messages as they are published. Otherwise it gets them from the log, in the same order.</summary>
    public bool IsUpToDate { get; set; }

    /// <summary>The position in the log up to which it has got everything, except for <see cref="Older"/>.</summary>
    public long Position { get; set; } = end;

    /// <summary>Whether the subscriptions have arrived that it had when it was linked.</summary>
    public bool IsSettled { get; set; }

    /// <summary>Sends messages from the log.</summary>
    /// <param name="log">The log.</param>
    /// <param name="next">The position to go on from.</param>
    /// <param name="most">The maximum number of messages to look at.</param>
    /// <returns>The position to go on from; <see langword="null"/> if the member does not keep up.</returns>
    public long? CatchUp(MessageLog log, long next, int most)
    {
        log.Trim();
        _hasMissed |= Position < log.Start;
        long position = Math.Max(next, log.Start);
        for (; position < log.End && most > 0; position++, most--)
        {
            (LocalTopic topic, ulong number, _, _) = log[position];
            if (Topics.Contains(topic) && (Older.TryGetValue(topic, out ulong first) ? number >= first : position >= Position))
            {
                if (!peer.TrySend(ExchangeKind.Topics, log.Read(position)))
                {
                    Position = Math.Max(Position, position);
                    return null;
                }

                if (first > 0)
                {
                    Older[topic] = number + 1;
                }
            }
        }

        return position;
    }

    /// <summary>Reports the messages that the log no longer had, once the others are sent.</summary>
    public void EndCatchingUp()
    {
        foreach (LocalTopic topic in _hasMissed ? Topics : Older.Where(older => older.Value < older.Key.Next).Select(older => older.Key))
        {
            peer.Send(ExchangeKind.Topics, TopicMessage.Create(TopicOperation.Reach, topic.Id, topic.Next));
        }

        peer.Send(ExchangeKind.Topics, TopicMessage.Create(TopicOperation.CaughtUp));
        Older.Clear();
        (_hasMissed, IsUpToDate) = (false, true);
    }
}
