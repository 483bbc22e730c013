using Gossip.Messaging.Links;

namespace Gossip.Messaging.Topics;

/// <summary>This node as a subscriber: passes on the messages of other members, and says which are missing. Guarded by <see cref="TopicExchange"/>.</summary>
/// <remarks>
/// A message can be missing in three places. Before the first one of a subscription: <see cref="TopicOperation.Begin"/> shows that. Between two:
/// their numbers show it. After the last one of a link: <see cref="LostPublishers"/> decides.
/// </remarks>
internal sealed class TopicReceiver(TopicTable topics, TimeProvider time)
{
    /// <summary>
    /// How long a subscription may take to a member that is linked later. It counts as this much older, so that the member sends all messages since.
    /// </summary>
    private static readonly TimeSpan OnItsWay = TimeSpan.FromSeconds(0.1);

    /// <summary>The topics that this node subscribes to, by <see cref="LocalTopic.Subscription"/>.</summary>
    private readonly Dictionary<ulong, LocalTopic> _subscribed = [];
    private readonly Dictionary<Peer, Publisher> _linked = [];
    private readonly LostPublishers _lost = new(time);
    private ulong _lastSubscription;
    private long _received;
    private long _missed;

    public long ReceivedCount => Volatile.Read(ref _received);

    public long MissedCount => Volatile.Read(ref _missed);

    public void Subscribe(string name, TopicQueue queue)
    {
        LocalTopic topic = topics.GetOrAdd(name);
        if (topic.Queues.Count == 0 && _subscribed.Count == TopicTable.MostOfOneMember)
        {
            throw new InvalidOperationException($"This member subscribes to {TopicTable.MostOfOneMember:N0} topics already, which is the maximum.");
        }

        topic.Queues.Add(queue);
        if (topic.Queues.Count == 1)
        {
            topic.Subscription = ++_lastSubscription;
            _subscribed.Add(topic.Subscription, topic);
            foreach ((Peer peer, Publisher publisher) in _linked)
            {
                Ask(peer, publisher, topic);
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
        EndWaits(topic);
        foreach (Publisher publisher in _linked.Values.Concat(_lost.All))
        {
            publisher.Forget(topic);
            publisher.Peer?.Send(ExchangeKind.Topics, TopicMessage.Create(TopicOperation.Unsubscribe, [], name));
        }

        topics.ForgetIfUnused(topic);
    }

    public void Linked(Peer peer)
    {
        if (FindLinked(peer.Instance, peer.Member)?.Peer is { } former)
        {
            Lost(former);
        }

        (Publisher publisher, Publisher[] lostMeanwhile) = _lost.Linked(peer.Instance, peer.Member);
        (publisher.Peer, publisher.Member, publisher.HasCaughtUp) = (peer, peer.Member, false);
        publisher.ReceivedBefore ??= _received;
        _linked.Add(peer, publisher);
        foreach (Publisher lost in lostMeanwhile)
        {
            peer.Send(ExchangeKind.Topics, TopicMessage.Gone(lost));
        }

        foreach (LocalTopic topic in _subscribed.Values)
        {
            Ask(peer, publisher, topic);
        }
    }

    public void Lost(Peer peer)
    {
        if (!_linked.Remove(peer, out Publisher? publisher))
        {
            return;
        }

        WarnNewcomers(peer, publisher);
        publisher.Unlink(peer.HasClosed);
        _lost.Add(publisher, peer.HasClosed);
        foreach (LocalTopic topic in _subscribed.Values.Where(topic => topic.Unconfirmed.Contains(publisher)))
        {
            if (peer.HasClosed && topic.SubscribedAt is not null)
            {
                // It has ended without answering, and the subscription did not wait for it.
                TellEstimate(peer.Member, topic);
            }

            Confirm(topic, publisher);
        }
    }

    /// <inheritdoc cref="LostPublishers.Crashed"/>
    public void Crashed(string name) => _lost.Crashed(name);

    /// <summary>Warns the subscribers of this node if a publisher has not come back in time.</summary>
    public void WarnIfDue()
    {
        if (_lost.TakeDue() is { } publisher)
        {
            foreach (LocalTopic topic in _subscribed.Values)
            {
                TellEstimate(publisher, topic);
            }
        }
    }

    /// <summary>Called before this node closes its links, after which it can warn no member.</summary>
    public void Close()
    {
        foreach ((Peer peer, Publisher publisher) in _linked)
        {
            WarnNewcomers(peer, publisher);
        }
    }

    public void Receive(Peer peer, TopicMessage message)
    {
        if (!_linked.TryGetValue(peer, out Publisher? publisher))
        {
            return; // it has a newer link
        }

        switch (message.Operation)
        {
            case TopicOperation.Begin when _subscribed.TryGetValue(message[0], out LocalTopic? topic):
                OnBegin(publisher, topic, id: message[1], next: message[2], ageOfLeftOut: message[3]);
                break;
            case TopicOperation.Message when publisher.Find(message[0]) is { } topic:
                OnMessage(publisher, topic, number: message[1], message.After(2));
                break;
            case TopicOperation.Reach when publisher.Find(message[0]) is { } topic:
                TellMissed(publisher, topic, publisher.MoveTo(topic, next: message[1]));
                break;
            case TopicOperation.CaughtUp:
                publisher.HasCaughtUp = true;
                break;
            case TopicOperation.Gone when FindLinked(message[0], message.Member) is null:
                _lost.Heard(message[0], message.Member);
                break;
        }
    }

    private void Ask(Peer peer, Publisher publisher, LocalTopic topic)
    {
        TimeSpan age = topic.SubscribedAt is { } began ? time.GetElapsedTime(began) + OnItsWay : TimeSpan.Zero;
        topic.Unconfirmed.Add(publisher);
        peer.Send(
            ExchangeKind.Topics, TopicMessage.Create(TopicOperation.Subscribe, [topic.Subscription, publisher.Next(topic), (ulong)age.TotalMilliseconds], topic.Name));
    }

    private void OnBegin(Publisher publisher, LocalTopic topic, ulong id, ulong next, ulong ageOfLeftOut)
    {
        // The time that this answer took makes the messages seem younger, so none is overlooked.
        if (topic.SubscribedAt is { } since && ageOfLeftOut <= time.GetElapsedTime(since).TotalMilliseconds)
        {
            TellEstimate(publisher.Member, topic);
        }

        publisher.Begin(topic, id, next);
        Confirm(topic, publisher);
    }

    private void OnMessage(Publisher publisher, LocalTopic topic, ulong number, ReadOnlySpan<byte> bytes)
    {
        long passed = publisher.MoveTo(topic, number + 1);
        if (passed == 0)
        {
            return;
        }

        publisher.LastReceived = ++_received;
        TellMissed(publisher, topic, passed - 1);
        byte[] payload = GC.AllocateUninitializedArray<byte>(bytes.Length);
        bytes.CopyTo(payload);
        topic.Deliver(publisher.Instance, new QueuedMessage(topic.Name, publisher.Member, payload, Missed: 0, topic.Queues.Count == 1 ? payload : null));
    }

    /// <summary>A member that has left gets no links with newcomers, but may publish until its last clients are served.</summary>
    private void WarnNewcomers(Peer peer, Publisher publisher)
    {
        if (peer.HasClosed || peer.HasLeft)
        {
            foreach (Publisher newcomer in _linked.Values.Where(other => other != publisher && other.ReceivedBefore < publisher.LastReceived))
            {
                newcomer.Peer?.Send(ExchangeKind.Topics, TopicMessage.Gone(publisher));
            }
        }
    }

    private Publisher? FindLinked(ulong instance, Member member) => _linked.Values.FirstOrDefault(publisher => publisher.Is(instance, member));

    private void TellMissed(Publisher publisher, LocalTopic topic, long count)
    {
        if (count > 0)
        {
            _missed += count;
            topic.Deliver(publisher.Instance, new QueuedMessage(topic.Name, publisher.Member, default, count));
        }
    }

    private static void TellEstimate(Member publisher, LocalTopic topic) =>
        topic.Deliver(0, new QueuedMessage(topic.Name, publisher, default, Missed: 1) { IsEstimate = true });

    private static void Confirm(LocalTopic topic, Publisher publisher)
    {
        if (topic.Unconfirmed.Remove(publisher) && topic.Unconfirmed.Count == 0)
        {
            EndWaits(topic);
        }
    }

    private static void EndWaits(LocalTopic topic)
    {
        topic.Waiting.ForEach(waiting => waiting.TrySetResult());
        topic.Waiting.Clear();
    }
}
