using Gossip.Messaging.Links;

namespace Gossip.Messaging.Topics;

/// <summary>This node as a subscriber: passes on the messages of other members, and says which are missing. Guarded by <see cref="TopicExchange"/>.</summary>
/// <remarks>
/// A message can be missing in three places. Before the first one of a subscription: <see cref="TopicOperation.Begin"/> shows that. Between two:
/// their numbers show it. After the last one: <see cref="GapRule"/> decides.
/// </remarks>
internal sealed class TopicReceiver(TopicTable topics, TimeProvider time)
{
    /// <summary>
    /// How long a subscription may take to a member that is linked later. It counts as this much older, so that the member sends all messages since.
    /// </summary>
    private static readonly TimeSpan OnItsWay = TimeSpan.FromSeconds(0.1);

    /// <summary>The topics that this node subscribes to, by <see cref="LocalTopic.Subscription"/>.</summary>
    private readonly Dictionary<ulong, LocalTopic> _subscribed = [];
    private readonly Dictionary<Connection, Publisher> _linked = [];
    private ulong _lastSubscription;
    private long _received;
    private long _missed;
    private long _gaps;

    public long ReceivedCount => Volatile.Read(ref _received);

    public long MissedCount => Volatile.Read(ref _missed);

    public long GapCount => Volatile.Read(ref _gaps);

    public void Subscribe(string name, TopicQueue queue)
    {
        LocalTopic topic = topics.GetOrAdd(name);
        if (topic.Queues.Count == 0 && _subscribed.Count == TopicTable.MostOfOneMember)
        {
            throw new InvalidOperationException($"This member subscribes to {TopicTable.MostOfOneMember:N0} topics already, which is the maximum.");
        }

        if (topic.Queues.Count > 0 && topic.Scope != queue.Scope)
        {
            throw new InvalidOperationException($"This process follows '{name}' with the scope {topic.Scope}. Use that, or another topic, and not {queue.Scope}.");
        }

        topic.Queues.Add(queue);
        if (topic.Queues.Count == 1)
        {
            topic.Subscription = ++_lastSubscription;
            _subscribed.Add(topic.Subscription, topic);
            foreach ((Connection connection, Publisher publisher) in _linked)
            {
                Ask(connection, publisher, topic);
            }
        }
    }

    public void Unsubscribe(string name, TopicQueue queue)
    {
        if (topics.Find(name) is not { } topic || !topic.Queues.Remove(queue) || topic.Queues.Count > 0)
        {
            return;
        }

        _subscribed.Remove(topic.Subscription);
        topic.SubscribedAt = null;
        topic.Unconfirmed.Clear();
        topic.Confirmed?.Announce();
        foreach ((Connection connection, Publisher publisher) in _linked.Where(linked => linked.Key.Peer.IsIn(queue.Scope)))
        {
            publisher.Forget(topic);
            connection.Send(ExchangeKind.Topics, TopicMessage.Create(TopicOperation.Unsubscribe, [], name));
        }

        topics.ForgetIfUnused(topic);
    }

    public void Linked(Connection connection)
    {
        Publisher publisher = connection.Peer.Notes<Publisher>();
        if (publisher.Connection is { } former)
        {
            Lost(former);
        }

        publisher.Use(connection, _subscribed.ContainsKey);
        _linked.Add(connection, publisher);
        foreach (LocalTopic topic in _subscribed.Values)
        {
            Ask(connection, publisher, topic);
        }
    }

    public void Lost(Connection connection)
    {
        if (!_linked.Remove(connection, out Publisher? publisher))
        {
            return;
        }

        publisher.Use(null, subscription => !connection.HasClosed);
        foreach (LocalTopic topic in _subscribed.Values.Where(topic => topic.Unconfirmed.Contains(publisher)))
        {
            if (connection.HasClosed && topic.SubscribedAt is not null)
            {
                // It has ended without answering, and the subscription did not wait for it.
                TellEstimate(connection.Member, topic);
            }

            Confirm(topic, publisher);
        }
    }

    /// <summary>Returns how soon the next peer that has not confirmed a subscription is silent; <see langword="null"/> if all of them are.</summary>
    public TimeSpan? TimeToWait(LocalTopic topic) =>
        topic.Unconfirmed.Select(publisher => publisher.Connection?.Peer.TimeLeft(time)).Where(left => left > TimeSpan.Zero).Min();

    /// <summary>Tells all subscribers that messages of a publisher may be missing.</summary>
    public void TellGap(Member publisher, bool isOfApplication)
    {
        _gaps++;
        foreach (LocalTopic topic in _subscribed.Values.Where(topic => isOfApplication || topic.Scope == MessageScope.Cluster))
        {
            TellEstimate(publisher, topic);
        }
    }

    public void Receive(Connection connection, TopicMessage message)
    {
        if (!_linked.TryGetValue(connection, out Publisher? publisher))
        {
            return; // it has a newer link
        }

        switch (message.Operation)
        {
            case TopicOperation.Begin when _subscribed.TryGetValue(message[0], out LocalTopic? topic) && connection.Peer.IsIn(topic.Scope):
                OnBegin(connection, publisher, topic, id: message[1], next: message[2], ageOfLeftOut: message[3]);
                break;
            case TopicOperation.Message when publisher.Find(message[0]) is { } topic:
                OnMessage(connection, publisher, topic, number: message[1], message.After(2));
                break;
            case TopicOperation.Reach when publisher.Find(message[0]) is { } topic:
                TellMissed(connection, topic, publisher.MoveTo(topic, next: message[1]));
                break;
            case TopicOperation.CaughtUp:
                connection.HasCaughtUp = true;
                break;
        }
    }

    private void Ask(Connection connection, Publisher publisher, LocalTopic topic)
    {
        if (connection.Peer.IsIn(topic.Scope))
        {
            TimeSpan age = topic.SubscribedAt is { } began ? time.GetElapsedTime(began) + OnItsWay : TimeSpan.Zero;
            topic.Unconfirmed.Add(publisher);
            connection.Peer.Await(time, isPrompt: true);
            connection.Send(
                ExchangeKind.Topics,
                TopicMessage.Create(TopicOperation.Subscribe, [topic.Subscription, publisher.Next(topic), (ulong)age.TotalMilliseconds], topic.Name));
        }
    }

    private void OnBegin(Connection connection, Publisher publisher, LocalTopic topic, ulong id, ulong next, ulong ageOfLeftOut)
    {
        // The time that this answer took makes the messages seem younger, so none is overlooked.
        if (topic.SubscribedAt is { } since && ageOfLeftOut <= time.GetElapsedTime(since).TotalMilliseconds)
        {
            TellEstimate(connection.Member, topic);
        }

        publisher.Begin(topic, id, next);
        Confirm(topic, publisher);
    }

    private void OnMessage(Connection connection, Publisher publisher, LocalTopic topic, ulong number, ReadOnlySpan<byte> bytes)
    {
        long passed = publisher.MoveTo(topic, number + 1);
        if (passed == 0)
        {
            return;
        }

        _received++;
        publisher.LastMessage = connection.LastHeard;
        TellMissed(connection, topic, passed - 1);
        byte[] payload = GC.AllocateUninitializedArray<byte>(bytes.Length);
        bytes.CopyTo(payload);
        topic.Deliver(
            connection.Instance,
            new QueuedMessage(topic.Name, connection.Member, payload, Missed: 0, topic.Queues.Count == 1 ? payload : null) { Trace = connection.Trace });
    }

    private void TellMissed(Connection connection, LocalTopic topic, long count)
    {
        if (count > 0)
        {
            _missed += count;
            topic.Deliver(connection.Instance, new QueuedMessage(topic.Name, connection.Member, default, count));
        }
    }

    private static void TellEstimate(Member publisher, LocalTopic topic) =>
        topic.Deliver(0, new QueuedMessage(topic.Name, publisher, default, Missed: 1) { IsEstimate = true });

    private void Confirm(LocalTopic topic, Publisher publisher)
    {
        if (topic.Unconfirmed.Remove(publisher) && topic.Confirmed is { } confirmed
            && !topic.Unconfirmed.Any(other => other.Connection?.Peer.TimeLeft(time) > TimeSpan.Zero))
        {
            confirmed.Announce();
        }
    }
}
