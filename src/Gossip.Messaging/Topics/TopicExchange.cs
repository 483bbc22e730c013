using Gossip.Messaging.Links;
using Gossip.Scheduling;

namespace Gossip.Messaging.Topics;

/// <summary>
/// Connects the application and the links with the rules of topics, which are in <see cref="TopicSender"/> and <see cref="TopicReceiver"/>. Holds their
/// lock, and does all waiting.
/// </summary>
internal sealed class TopicExchange : IExchange
{
    /// <summary>The most writes to links that publishers do themselves in one burst of messages.</summary>
    private const int MostOwnWrites = 16;

    private static readonly TimeSpan BetweenBursts = TimeSpan.FromMilliseconds(0.5);

    /// <summary>How long a new subscription waits for members that do not answer.</summary>
    private static readonly TimeSpan TimeToConfirm = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly TimeProvider _time;
    private readonly TopicTable _topics;
    private readonly TopicSender _sender;
    private readonly TopicReceiver _receiver;
    private long _lastPublished;
    private long _writesInBurst;
    private long _published;
    private bool _isClosed;

    public TopicExchange(TimeProvider time, long logBytes)
    {
        _time = time;
        _topics = new TopicTable(time);
        _sender = new TopicSender(_topics, new MessageLog(logBytes, time), time);
        _receiver = new TopicReceiver(_topics, time);
    }

    public long PublishedCount => Volatile.Read(ref _published);

    public long ReceivedCount => _receiver.ReceivedCount;

    public long MissedCount => _receiver.MissedCount;

    /// <summary>Whether other members subscribe to a topic.</summary>
    public bool HasOtherSubscribers(string name)
    {
        lock (_gate)
        {
            return _topics.Find(name) is { Subscribers.Length: > 0 };
        }
    }

    /// <summary>Publishes a message.</summary>
    /// <param name="name">The name of the topic.</param>
    /// <param name="message">The message, after <see cref="TopicMessage.HeaderLength"/> bytes that this method fills in.</param>
    /// <param name="rented">The buffer of the message, if it is rented. Only messages that the log copies may be.</param>
    /// <param name="publisher">This node.</param>
    /// <param name="cancellationToken">Cancels publishing, while it waits for room.</param>
    public async ValueTask PublishAsync(string name, Memory<byte> message, RentedBytes? rented, Member publisher, CancellationToken cancellationToken)
    {
        for (bool hasWaited = false; PublishOrWait(name, message, rented, publisher, hasWaited, cancellationToken) is { } waits; hasWaited = true)
        {
            // All members that do not keep up are waited for together.
            foreach (Task wait in waits)
            {
                await wait;
            }
        }
    }

    /// <summary>Subscribes to a topic. <see cref="ConfirmAsync"/> must follow.</summary>
    public void Subscribe(string name, TopicQueue queue)
    {
        lock (_gate)
        {
            _receiver.Subscribe(name, queue);
        }
    }

    /// <summary>Completes a subscription when all linked members know of it, or after a second.</summary>
    /// <param name="name">The name of the topic.</param>
    /// <param name="started">Completes when this node is linked with others.</param>
    /// <param name="cancellationToken">Stops waiting. The topic is followed all the same.</param>
    public async ValueTask ConfirmAsync(string name, Task started, CancellationToken cancellationToken)
    {
        try
        {
            await started;
            if (AwaitAnswers(name) is { } confirmed)
            {
                using var deadline = new Deadline(TimeToConfirm, _time, cancellationToken);
                await confirmed.AwaitAsync(deadline.Token);
            }
        }
        catch (OperationCanceledException)
        {
            // What the others publish until they know is reported when they answer.
            cancellationToken.ThrowIfCancellationRequested();
        }
        finally
        {
            lock (_gate)
            {
                if (_topics.Find(name) is { Queues.Count: > 0 } topic)
                {
                    topic.SubscribedAt ??= _time.GetTimestamp();
                }
            }
        }
    }

    public void Unsubscribe(string name, TopicQueue queue)
    {
        lock (_gate)
        {
            _receiver.Unsubscribe(name, queue);
        }
    }

    /// <summary>Gives up on publishers and subscribers that do not come back.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await _time.DelayAsync(PeerLink.BetweenBeats, cancellationToken);
            lock (_gate)
            {
                _sender.Trim();
                _receiver.WarnIfDue();
            }
        }
    }

    /// <summary>Refuses further messages. Called before this node closes its links.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            _receiver.Close();
        }
    }

    public void Linked(Peer peer)
    {
        lock (_gate)
        {
            _sender.Linked(peer);
            _receiver.Linked(peer);
        }
    }

    public void Settled(Peer peer)
    {
        lock (_gate)
        {
            _sender.Settled(peer);
        }

        Drained(peer);
    }

    public void Drained(Peer peer)
    {
        // In pieces, so that publishers do not wait for long.
        for (bool hasMore = true; hasMore;)
        {
            lock (_gate)
            {
                hasMore = _sender.CatchUp(peer);
            }
        }
    }

    public void Lost(Peer peer)
    {
        lock (_gate)
        {
            _sender.Lost(peer);
            _receiver.Lost(peer);
        }
    }

    /// <inheritdoc cref="LostPublishers.Crashed"/>
    public void Crashed(string name)
    {
        lock (_gate)
        {
            _receiver.Crashed(name);
        }
    }

    public void Receive(Peer peer, ReadOnlySpan<byte> bytes)
    {
        var message = new TopicMessage(bytes);
        lock (_gate)
        {
            switch (message.Operation)
            {
                case TopicOperation.Subscribe:
                    _sender.OnSubscribe(peer, subscription: message[0], next: message[1], age: message[2], message.NameAfter(3));
                    break;
                case TopicOperation.Unsubscribe:
                    _sender.OnUnsubscribe(peer, message.NameAfter(0));
                    break;
                default:
                    _receiver.Receive(peer, message);
                    break;
            }
        }
    }

    /// <returns>What to wait for before the message can be published; <see langword="null"/> if it is published.</returns>
    private List<Task>? PublishOrWait(string name, Memory<byte> message, RentedBytes? rented, Member publisher, bool hasWaited, CancellationToken cancellationToken)
    {
        Subscriber[] subscribers;
        bool writesItself;
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(Messenger));
            LocalTopic topic = _topics.GetOrAdd(name);
            if (TopicSender.Waits(topic, hasWaited, cancellationToken) is { } waits)
            {
                return waits;
            }

            _published++;
            _sender.Publish(topic, message, rented);
            if (topic.Queues.Count > 0)
            {
                // Subscribers in this process may keep the bytes.
                Memory<byte> payload = message[TopicMessage.HeaderLength..];
                topic.Deliver(0, new QueuedMessage(name, publisher, rented is null ? payload : payload.ToArray(), Missed: 0));
            }

            subscribers = topic.Subscribers;
            writesItself = MayWriteItself(subscribers.Length);
        }

        foreach (Subscriber subscriber in subscribers)
        {
            subscriber.Peer.Flush(writesItself);
        }

        if (writesItself)
        {
            // The time of these writes is no pause.
            Volatile.Write(ref _lastPublished, _time.GetTimestamp());
        }

        return null;
    }

    /// <summary>
    /// A publisher writes its first messages after a pause itself, which saves waking a thread for each link. Further ones are left to the links,
    /// which write many at a time.
    /// </summary>
    private bool MayWriteItself(int links)
    {
        long now = _time.GetTimestamp();
        _writesInBurst = links + (_time.GetElapsedTime(_lastPublished, now) < BetweenBursts ? _writesInBurst : 0);
        _lastPublished = now;
        return _writesInBurst <= MostOwnWrites;
    }

    private TaskCompletionSource? AwaitAnswers(string name)
    {
        lock (_gate)
        {
            if (_topics.Find(name) is not { Unconfirmed.Count: > 0 } topic)
            {
                return null;
            }

            topic.Waiting.Add(Completions.New());
            return topic.Waiting[^1];
        }
    }
}
