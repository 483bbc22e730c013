using Gossip.Messaging.Links;
using Gossip.Wire;

namespace Gossip.Messaging.Topics;

/// <summary>This node as a publisher: numbers its messages, and sends them to the members that subscribe. Guarded by <see cref="TopicExchange"/>.</summary>
internal sealed class TopicSender(TopicTable topics, MessageLog log, TimeProvider time)
{
    /// <summary>In milliseconds. Older subscriptions count as this old, which keeps timestamps in range.</summary>
    private const ulong GreatestAge = 365 * TimeSpan.MillisecondsPerDay;

    private readonly Dictionary<Peer, Subscriber> _subscribers = [];

    /// <summary>Returns what to wait for until the subscribers have room; <see langword="null"/> if all have some.</summary>
    public static List<Task>? Waits(LocalTopic topic, bool hasWaited, CancellationToken cancellationToken)
    {
        List<Task>? waits = null;
        foreach (Subscriber subscriber in topic.Subscribers)
        {
            if (subscriber.Peer.WaitForRoom(hasWaited, cancellationToken) is { } room)
            {
                (waits ??= []).Add(room);
            }
        }

        return waits;
    }

    /// <summary>Numbers a message, and queues it for the other members.</summary>
    public void Publish(LocalTopic topic, Memory<byte> message, RentedBytes? rented)
    {
        ulong number = topic.Publish(time);
        TopicMessage.WriteHeader(message.Span, TopicOperation.Message, [topic.Id, number]);
        long position = log.Add(topic, number, message);
        foreach (Subscriber subscriber in topic.Subscribers)
        {
            subscriber.Send(message, rented, position);
        }
    }

    public void Linked(Peer peer) => _subscribers.Add(peer, new Subscriber(peer, log.End));

    public void Settled(Peer peer) => _subscribers[peer].IsSettled = true;

    public void Lost(Peer peer)
    {
        if (_subscribers.Remove(peer, out Subscriber? subscriber))
        {
            foreach (LocalTopic topic in subscriber.Topics)
            {
                topics.Expect(topic);
                Remove(topic, subscriber);
            }

            topics.ReleaseExpected();
        }
    }

    /// <summary>Drops what was kept for members that have not come back.</summary>
    public void Trim()
    {
        topics.ReleaseExpected();
        log.Trim();
    }

    /// <inheritdoc cref="TopicOperation.Subscribe"/>
    public void OnSubscribe(Peer peer, ulong subscription, ulong next, ulong age, string name)
    {
        Subscriber subscriber = _subscribers[peer];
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
        peer.Send(ExchangeKind.Topics, TopicMessage.Create(TopicOperation.Begin, [subscription, topic.Id, next, ageOfLeftOut]));
    }

    public void OnUnsubscribe(Peer peer, string name)
    {
        if (topics.Find(name) is { } topic && _subscribers[peer].Remove(topic))
        {
            Remove(topic, _subscribers[peer]);
        }
    }

    /// <inheritdoc cref="Subscriber.CatchUp"/>
    public bool CatchUp(Peer peer) => _subscribers.GetValueOrDefault(peer)?.CatchUp(log) ?? false;

    private void Remove(LocalTopic topic, Subscriber subscriber)
    {
        topic.Subscribers = [.. topic.Subscribers.Where(other => other != subscriber)];
        topics.ForgetIfUnused(topic);
    }
}
