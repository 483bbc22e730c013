using Gossip.Messaging.Links;
using Gossip.Wire;

namespace Gossip.Messaging.Topics;

/// <summary>This node as a publisher: numbers its messages, and sends them to the members that subscribe. Guarded by <see cref="TopicExchange"/>.</summary>
internal sealed class TopicSender(TopicTable topics, MessageLog log, TimeProvider time)
{
    private readonly Dictionary<Peer, Subscriber> _subscribers = [];

    /// <summary>Returns what to wait for until the subscribers have room; <see langword="null"/> if all have some.</summary>
    public static List<Task>? Waits(LocalTopic topic, CancellationToken cancellationToken)
    {
        List<Task>? waits = null;
        foreach (Subscriber subscriber in topic.Subscribers)
        {
            Task room = subscriber.Peer.WaitForRoomAsync(cancellationToken);
            if (!room.IsCompletedSuccessfully)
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
        TopicMessage.WriteHeader(message.Span, TopicOperation.Message, topic.Id, number);
        long position = log.Add(topic, number, message);
        foreach (Subscriber subscriber in topic.Subscribers)
        {
            if (subscriber.IsUpToDate && !subscriber.Peer.TrySend(ExchangeKind.Topics, message, rented))
            {
                (subscriber.IsUpToDate, subscriber.Position) = (false, position);
            }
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
    public void OnSubscribe(Peer peer, string name, TimeSpan age, ulong next)
    {
        Subscriber subscriber = _subscribers[peer];
        if (subscriber.Topics.Count == TopicTable.MostOfOneMember)
        {
            throw new WireException($"A member can subscribe to at most {TopicTable.MostOfOneMember:N0} topics.");
        }

        LocalTopic topic = topics.GetOrAdd(name);
        if (subscriber.Topics.Add(topic))
        {
            topic.Subscribers = [.. topic.Subscribers, subscriber];
        }

        if (next == 0)
        {
            // The subscription may have been on its way for long. Only the subscriber can tell whether this first message is early enough.
            (next, long earlier) = topic.NextAt(time.GetTimestamp() - (long)(age.TotalSeconds * time.TimestampFrequency));
            if (earlier != long.MinValue)
            {
                peer.Send(ExchangeKind.Topics, TopicMessage.Create(TopicOperation.Earlier, topic.Id, (ulong)time.GetElapsedTime(earlier).TotalMilliseconds));
            }
        }

        peer.Send(ExchangeKind.Topics, TopicMessage.Create(TopicOperation.Begin, topic.Id, next));
        if (next < topic.Next)
        {
            subscriber.Older[topic] = next;
        }
    }

    public void OnUnsubscribe(Peer peer, ulong id)
    {
        Subscriber subscriber = _subscribers[peer];
        if (topics.Find(id) is { } topic && subscriber.Topics.Remove(topic))
        {
            subscriber.Older.Remove(topic);
            Remove(topic, subscriber);
        }
    }

    /// <summary>Sends a member a piece of what it has missed, in the order of publication.</summary>
    /// <param name="peer">The member.</param>
    /// <param name="position">0 for the first piece, and then what the last call has returned.</param>
    /// <returns>Where the next piece begins; <see langword="null"/> if the member is up to date, or has no room.</returns>
    public long? CatchUp(Peer peer, long position)
    {
        if (_subscribers.GetValueOrDefault(peer) is not { IsSettled: true, IsUpToDate: false } subscriber)
        {
            return null;
        }

        long? next = subscriber.CatchUp(log, position == 0 && subscriber.Older.Count == 0 ? subscriber.Position : position, most: 1000);
        peer.Flush(onThisThread: false);
        if (next != log.End)
        {
            return next;
        }

        subscriber.EndCatchingUp();
        return null;
    }

    private void Remove(LocalTopic topic, Subscriber subscriber)
    {
        topic.Subscribers = [.. topic.Subscribers.Where(other => other != subscriber)];
        topics.ForgetIfUnused(topic);
    }
}
