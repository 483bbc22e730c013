using Gossip.Messaging.Links;
using Gossip.Wire;

namespace Gossip.Messaging.Topics;

/// <summary>This node as a publisher: numbers its messages, and sends them to the members that subscribe. Guarded by <see cref="TopicExchange"/>.</summary>
internal sealed class TopicSender(TopicTable topics, MessageLog log, TimeProvider time)
{
    /// <summary>In milliseconds. Older subscriptions count as this old, which keeps timestamps in range.</summary>
    private const ulong GreatestAge = 365 * TimeSpan.MillisecondsPerDay;

    private readonly Dictionary<Connection, Subscriber> _subscribers = [];

    /// <summary>Returns what to wait for until the subscribers have room; <see langword="null"/> if all have some.</summary>
    public static List<Task>? Waits(LocalTopic topic, bool hasWaited, CancellationToken cancellationToken)
    {
        List<Task>? waits = null;
        foreach (Subscriber subscriber in topic.Subscribers)
        {
            if (subscriber.Connection.WaitForRoom(hasWaited, cancellationToken) is { } room)
            {
                (waits ??= []).Add(room);
            }
        }

        return waits;
    }

    /// <summary>Numbers a message, and queues it for the other members.</summary>
    public void Publish(LocalTopic topic, Memory<byte> message, RentedBytes? rented, byte[]? trace, long now)
    {
        ulong number = topic.Publish(time, now);
        TopicMessage.WriteHeader(message.Span, TopicOperation.Message, [topic.Id, number]);
        long position = log.Add(topic, number, message, now, trace);
        foreach (Subscriber subscriber in topic.Subscribers)
        {
            subscriber.Send(message, rented, trace, position);
        }
    }

    public void Linked(Connection connection) => _subscribers.Add(connection, new Subscriber(connection, log.End));

    public void Settled(Connection connection)
    {
        _subscribers[connection].IsSettled = true;
        Release(connection.Peer);
    }

    public bool IsBehind(Connection connection) => _subscribers.GetValueOrDefault(connection)?.IsBehind ?? false;

    /// <summary>Keeps the topics of the subscriber while it is expected back. A topic that was forgotten reports too many missed messages.</summary>
    public void Lost(Connection connection)
    {
        if (_subscribers.Remove(connection, out Subscriber? subscriber))
        {
            // Nothing would release them if the peer has ended, or is back already.
            bool isExpected = connection.Peer.End is null && !_subscribers.Values.Any(other => other.IsSettled && other.Connection.Peer == connection.Peer);
            foreach (LocalTopic topic in subscriber.Topics)
            {
                topic.Expected += isExpected && connection.Peer.Notes<KeptTopics>().Add(topic) ? 1 : 0;
                Remove(topic, subscriber);
            }
        }
    }

    /// <summary>Stops keeping topics for a peer that is back, or has ended.</summary>
    public void Release(Peer peer)
    {
        KeptTopics kept = peer.Notes<KeptTopics>();
        foreach (LocalTopic topic in kept)
        {
            topic.Expected--;
            topics.ForgetIfUnused(topic);
        }

        kept.Clear();
        kept.TrimExcess();
    }

    /// <summary>Drops the messages that are too old to be sent again.</summary>
    public void Trim() => log.Trim();

    /// <inheritdoc cref="TopicOperation.Subscribe"/>
    public void OnSubscribe(Connection connection, ulong subscription, ulong next, ulong age, string name)
    {
        Subscriber subscriber = _subscribers[connection];
        if (subscriber.Topics.Count == TopicTable.MostOfOneMember)
        {
            throw new WireException($"A member can subscribe to at most {TopicTable.MostOfOneMember:N0} topics.");
        }

        LocalTopic topic = topics.GetOrAdd(name);
        long leftOut = long.MinValue;
        if (next == 0)
        {
            (next, leftOut) = topic.NextAt(time.GetTimestamp() - (long)(Math.Min(age, GreatestAge) / 1000.0 * time.TimestampFrequency));
        }

        if (subscriber.Add(topic, next))
        {
            topic.Subscribers = [.. topic.Subscribers, subscriber];
        }

        // The subscription may have been on its way for long. Only the subscriber can tell whether the first message is early enough.
        ulong ageOfLeftOut = leftOut == long.MinValue ? ulong.MaxValue : (ulong)time.GetElapsedTime(leftOut).TotalMilliseconds;
        connection.Send(ExchangeKind.Topics, TopicMessage.Create(TopicOperation.Begin, [subscription, topic.Id, next, ageOfLeftOut]));
    }

    public void OnUnsubscribe(Connection connection, string name)
    {
        if (topics.Find(name) is { } topic && _subscribers[connection].Remove(topic))
        {
            Remove(topic, _subscribers[connection]);
        }
    }

    /// <inheritdoc cref="Subscriber.CatchUp"/>
    public bool CatchUp(Connection connection) => _subscribers.GetValueOrDefault(connection)?.CatchUp(log) ?? false;

    private void Remove(LocalTopic topic, Subscriber subscriber)
    {
        topic.Subscribers = [.. topic.Subscribers.Where(other => other != subscriber)];
        topics.ForgetIfUnused(topic);
    }

    private sealed class KeptTopics : HashSet<LocalTopic>;
}
