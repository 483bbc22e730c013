using Gossip.Messaging.Links;

namespace Gossip.Messaging.Topics;

/// <summary>This node as a subscriber: passes on the messages of other members, and says which are missing. Guarded by <see cref="TopicExchange"/>.</summary>
/// <remarks>
/// A message can be missing in three places. Before the first one of a subscription: <see cref="TopicOperation.Earlier"/> shows that. Between two:
/// their numbers show it. After the last one of a link: <see cref="LostPublishers"/> decides.
/// </remarks>
internal sealed class TopicReceiver(TopicTable topics, TimeProvider time)
{
    /// <summary>
    /// How long a subscription may take to a member that is linked later. It counts as this much older, so that the member sends all messages since.
    /// </summary>
    private static readonly TimeSpan OnItsWay = TimeSpan.FromSeconds(0.1);

    private readonly Dictionary<ulong, LocalTopic> _subscribed = [];
    private readonly Dictionary<Peer, Publisher> _linked = [];
    private readonly LostPublishers _lost = new(time);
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
        if (_subscribed.TryAdd(topic.Id, topic))
        {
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

        _subscribed.Remove(topic.Id);
        topic.SubscribedAt = null;
        topic.Unconfirmed.Clear();
        EndWaits(topic);
        foreach (Publisher publisher in _linked.Values.Concat(_lost.All))
        {
            publisher.Next.Remove(topic.Id);
            publisher.Peer?.Send(ExchangeKind.Topics, TopicMessage.Create(TopicOperation.Unsubscribe, topic.Id));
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
        (publisher.Peer, publisher.Member, publisher.Answered, publisher.HasCaughtUp) = (peer, peer.Member, publisher.Asked, false);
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
        (publisher.Peer, publisher.Next) = (null, peer.HasClosed ? [] : publisher.Next);
        _lost.Add(publisher, peer.HasClosed);
        foreach (LocalTopic topic in _subscribed.Values.Where(topic => topic.Unconfirmed.ContainsKey(publisher)))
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

        _subscribed.TryGetValue(message.Subject, out LocalTopic? topic);
        switch (message.Operation)
        {
            case TopicOperation.Earlier when topic?.SubscribedAt is { } since && message.Number <= time.GetElapsedTime(since).TotalMilliseconds:
                // The time that this took to arrive makes the messages seem younger, so none is overlooked.
                TellEstimate(peer.Member, topic);
                break;
            case TopicOperation.Begin:
                OnBegin(publisher, topic, message.Number);
                break;
            case TopicOperation.Message when topic is not null:
                OnMessage(publisher, topic, message.Number, message.Payload);
                break;
            case TopicOperation.Reach when topic is not null:
                TellMissed(publisher, topic, publisher.MoveTo(topic.Id, message.Number));
                break;
            case TopicOperation.CaughtUp:
                publisher.HasCaughtUp = true;
                break;
            case TopicOperation.Gone when FindLinked(message.Subject, message.Member) is null:
                _lost.Heard(message.Subject, message.Member);
                break;
        }
    }

    private void Ask(Peer peer, Publisher publisher, LocalTopic topic)
    {
        TimeSpan age = topic.SubscribedAt is { } began ? time.GetElapsedTime(began) + OnItsWay : TimeSpan.Zero;
        topic.Unconfirmed[publisher] = ++publisher.Asked;
        peer.Send(ExchangeKind.Topics, TopicMessage.Subscribe(topic.Name, age, publisher.Next.GetValueOrDefault(topic.Id)));
    }

    private static void OnBegin(Publisher publisher, LocalTopic? topic, ulong next)
    {
        // Another answer is for a subscription that has ended meanwhile.
        if (++publisher.Answered == topic?.Unconfirmed.GetValueOrDefault(publisher))
        {
            publisher.Next.TryAdd(topic.Id, next);
            Confirm(topic, publisher);
        }
    }

    private void OnMessage(Publisher publisher, LocalTopic topic, ulong number, ReadOnlySpan<byte> bytes)
    {
        long passed = publisher.MoveTo(topic.Id, number + 1);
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
