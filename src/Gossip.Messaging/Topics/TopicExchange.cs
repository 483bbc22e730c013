using System.Buffers.Binary;
using System.IO.Hashing;
using System.Net;
using System.Text;
using Gossip.Messaging.Links;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Messaging.Topics;

/// <summary>
/// Sends the messages of topics to the members that subscribe to them. Each publisher numbers the messages of each topic, so a subscriber notices
/// when some are missing. Members tell each other what they subscribe to when they are linked.
/// </summary>
internal sealed class TopicExchange(TimeProvider time, long logBytes) : IExchange
{
    /// <summary>The length of what comes before the bytes of a message: the operation, the topic and the number.</summary>
    public const int HeaderLength = 1 + (2 * sizeof(ulong));

    /// <summary>The maximum length of a topic's name, in bytes of UTF-8.</summary>
    public const int MaximumNameLength = 512;

    /// <summary>The most topics that are remembered although nothing subscribes to them. They show how much a member missed that was cut off.</summary>
    private const int MostUnused = 10_000;

    /// <summary>The most topics of a node.</summary>
    private const int MostTopics = 1_000_000;

    /// <summary>The most topics that one member can subscribe to, so that it leaves room for the others.</summary>
    internal const int MostOfOneMember = MostTopics / 2;

    /// <summary>The most writes to links that publishers do themselves in one burst of messages.</summary>
    private const int MostOwnWrites = 16;

    private static readonly TimeSpan BetweenBursts = TimeSpan.FromMilliseconds(0.5);

    /// <summary>How long a new subscription waits for members that do not answer.</summary>
    private static readonly TimeSpan TimeToConfirm = TimeSpan.FromSeconds(1);

    /// <summary>
    /// How long word of a subscription may take to a member that is linked later. By so much a subscription counts as older, so that no message after it
    /// is overlooked.
    /// </summary>
    private static readonly TimeSpan OnItsWay = TimeSpan.FromSeconds(0.1);

    /// <summary>How long the topics of a lost subscriber are kept. A topic that was forgotten reports too many missed messages.</summary>
    private static readonly TimeSpan TimeToReturn = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, LocalTopic> _byName = new(StringComparer.Ordinal);
    private readonly Dictionary<ulong, LocalTopic> _byId = [];
    private readonly Queue<LocalTopic> _unused = new();
    private readonly Positions _positions = new();
    private readonly LostPublishers _lost = new(time);
    private readonly Queue<(LocalTopic Topic, long Since)> _expected = new();

    private readonly MessageLog _log = new(logBytes, time);

    /// <summary>The members that are linked.</summary>
    private readonly Dictionary<Peer, Subscriber> _peers = [];

    /// <summary>The first number of new topics: above those of all forgotten ones.</summary>
    private ulong _firstNumber = 1;

    /// <summary>When this node last published to a topic that it has forgotten.</summary>
    private long _forgottenUntil = long.MinValue;

    /// <summary>The number of topics that this node subscribes to.</summary>
    private int _subscribedCount;
    private long _lastPublished;
    private long _writesInBurst;
    private long _published;
    private long _received;
    private long _missed;

    private enum Operation : byte
    {
        /// <summary>
        /// The sender subscribes to a topic: how many milliseconds ago that began, the number of the message that it expects next, or 0, and the name.
        /// </summary>
        Subscribe = 1,

        /// <summary>The sender subscribes no more.</summary>
        Unsubscribe = 2,

        /// <summary>The answer to a subscription: the number of the first message, for a subscriber that expects none yet.</summary>
        Begin = 3,

        /// <summary>A message: its number and its bytes.</summary>
        Message = 4,

        /// <summary>Word of messages that are lost: the number of the next one that can come.</summary>
        Reach = 5,

        /// <summary>The sender no longer knows whether it has published to a topic since the subscription began.</summary>
        Forgotten = 6,

        /// <summary>The sender has lost a publisher that the receiver may not know: its instance, and "address name" as text.</summary>
        Gone = 7,

        /// <summary>Before <see cref="Begin"/> of a new subscription: how many milliseconds ago the sender last published to the topic.</summary>
        Quiet = 8,
    }

    public long PublishedCount => Volatile.Read(ref _published);

    public long ReceivedCount => Volatile.Read(ref _received);

    public long MissedCount => Volatile.Read(ref _missed);

    /// <summary>Whether other members subscribe to a topic.</summary>
    public bool HasOtherSubscribers(string name)
    {
        lock (_gate)
        {
            return _byName.TryGetValue(name, out LocalTopic? topic) && topic.Subscribers.Length > 0;
        }
    }

    /// <summary>Publishes a message.</summary>
    /// <param name="name">The name of the topic.</param>
    /// <param name="message">The message, after <see cref="HeaderLength"/> bytes that this method fills in.</param>
    /// <param name="rented">The buffer of the message, if it is rented. Only messages that the log copies may be.</param>
    /// <param name="publisher">This node.</param>
    /// <param name="cancellationToken">Cancels publishing, while it waits for room.</param>
    public async ValueTask PublishAsync(string name, Memory<byte> message, RentedBytes? rented, Member publisher, CancellationToken cancellationToken)
    {
        if (PublishOrWait(name, message, rented, publisher, mayWait: true, cancellationToken) is { } waits)
        {
            // All members that do not keep up are waited for together.
            foreach (Task wait in waits)
            {
                await wait;
            }

            PublishOrWait(name, message, rented, publisher, mayWait: false, cancellationToken);
        }
    }

    /// <returns>What to wait for before the message can be published; <see langword="null"/> if it is published.</returns>
    private List<Task>? PublishOrWait(string name, Memory<byte> message, RentedBytes? rented, Member publisher, bool mayWait, CancellationToken cancellationToken)
    {
        Subscriber[] subscribers;
        bool writesItself;
        lock (_gate)
        {
            LocalTopic topic = Find(name);
            if (mayWait && Waits(topic, cancellationToken) is { } waits)
            {
                return waits;
            }

            _published++;
            ulong number = topic.Publish(time);
            WriteHeader(message.Span, Operation.Message, topic.Id, number);
            long position = _log.Add(topic, number, message);
            foreach (Subscriber subscriber in topic.Subscribers)
            {
                if (subscriber.IsUpToDate && !subscriber.Peer.TrySend(ExchangeKind.Topics, message, rented))
                {
                    (subscriber.IsUpToDate, subscriber.Position) = (false, position);
                }
            }

            // Subscribers in this process may keep the bytes.
            Memory<byte> payload = rented is null || topic.Queues.Count == 0 ? message[HeaderLength..] : message[HeaderLength..].ToArray();
            foreach (TopicQueue queue in topic.Queues)
            {
                queue.Add(0, new QueuedMessage(name, publisher, payload, Missed: 0));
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
            Volatile.Write(ref _lastPublished, time.GetTimestamp());
        }

        return null;
    }

    /// <summary>
    /// A publisher writes its first messages after a pause itself, which saves waking a thread for each link. Further ones are left to the links,
    /// which write many at a time.
    /// </summary>
    private bool MayWriteItself(int links)
    {
        long now = time.GetTimestamp();
        _writesInBurst = links + (time.GetElapsedTime(_lastPublished, now) < BetweenBursts ? _writesInBurst : 0);
        _lastPublished = now;
        return _writesInBurst <= MostOwnWrites;
    }

    private static List<Task>? Waits(LocalTopic topic, CancellationToken cancellationToken)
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

    /// <summary>Subscribes to a topic. Completes when all linked members know, or after a second.</summary>
    /// <param name="name">The name of the topic.</param>
    /// <param name="queue">Receives the messages.</param>
    /// <param name="started">Completes when this node is linked with others.</param>
    /// <param name="cancellationToken">Stops waiting.</param>
    public async ValueTask SubscribeAsync(string name, TopicQueue queue, Task started, CancellationToken cancellationToken)
    {
        LocalTopic topic;
        lock (_gate)
        {
            topic = Find(name);
            if (topic.Queues.Count == 0 && _subscribedCount == MostOfOneMember)
            {
                throw new InvalidOperationException($"This member subscribes to {MostOfOneMember:N0} topics already, which is the maximum.");
            }

            topic.Queues.Add(queue);
            if (topic.Queues.Count == 1)
            {
                _subscribedCount++;
                byte[] subscribe = Subscribe(topic, next: 0);
                foreach (Peer peer in _peers.Keys)
                {
                    topic.Unconfirmed.Add(peer);
                    peer.Send(ExchangeKind.Topics, subscribe);
                }
            }
        }

        try
        {
            await started;
            await ConfirmAsync(topic, cancellationToken);
        }
        finally
        {
            lock (_gate)
            {
                // Also when the caller waits no longer: the topic is followed all the same.
                topic.SubscribedAt ??= topic.Queues.Count > 0 ? time.GetTimestamp() : null;
            }
        }
    }

    private async ValueTask ConfirmAsync(LocalTopic topic, CancellationToken cancellationToken)
    {
        TaskCompletionSource confirmed = Completions.New();
        lock (_gate)
        {
            if (topic.Unconfirmed.Count == 0)
            {
                return;
            }

            topic.Waiting.Add(confirmed);
        }

        using var deadline = new Deadline(TimeToConfirm, time, cancellationToken);
        try
        {
            await confirmed.AwaitAsync(deadline.Token);
        }
        catch (OperationCanceledException)
        {
            // What the others publish until they know is reported when they answer.
            cancellationToken.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Ends a subscription.</summary>
    public void Unsubscribe(string name, TopicQueue queue)
    {
        lock (_gate)
        {
            if (!_byName.TryGetValue(name, out LocalTopic? topic) || !topic.Queues.Remove(queue) || topic.Queues.Count > 0)
            {
                return;
            }

            _subscribedCount--;
            _positions.Forget(topic.Id);
            topic.SubscribedAt = null;
            topic.Unconfirmed.Clear();
            EndWaits(topic);
            byte[] unsubscribe = new byte[1 + sizeof(ulong)];
            WriteHeader(unsubscribe, Operation.Unsubscribe, topic.Id);
            foreach (Peer peer in _peers.Keys)
            {
                peer.Send(ExchangeKind.Topics, unsubscribe);
            }

            ForgetIfUnused(topic);
        }
    }

    /// <summary>Gives up on publishers and subscribers that do not come back.</summary>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            await time.DelayAsync(PeerLink.BetweenBeats, cancellationToken);
            lock (_gate)
            {
                ReleaseExpected();
                _log.Trim();
                if (_lost.GiveUp() is { } publisher)
                {
                    foreach (LocalTopic topic in _byName.Values)
                    {
                        TellEstimate(publisher, topic);
                    }
                }
            }
        }
    }

    public void Linked(Peer peer)
    {
        lock (_gate)
        {
            _peers.Add(peer, new Subscriber(peer, _log.End)
            {
                ReceivedBefore = _lost.ReceivedBefore(peer.Instance) ?? _received,
                LastReceived = _lost.LastReceived(peer.Instance),
                OwesMessages = _lost.IsInDoubt(peer.Instance) && _subscribedCount > 0,
            });
            _positions.Linked(peer.Instance);
            foreach ((ulong instance, Member member) in _lost.Linked(peer.Instance))
            {
                peer.Send(ExchangeKind.Topics, Gone(instance, member));
            }

            foreach (LocalTopic topic in _byName.Values)
            {
                if (topic.Queues.Count > 0)
                {
                    topic.Unconfirmed.Add(peer);
                    peer.Send(ExchangeKind.Topics, Subscribe(topic, _positions.Next(peer.Instance, topic.Id)));
                }
            }
        }
    }

    public void Lost(Peer peer)
    {
        lock (_gate)
        {
            if (!_peers.Remove(peer, out Subscriber? subscriber))
            {
                return;
            }

            _positions.Lost(peer.Instance);
            _lost.Add(peer.Instance, peer.Member, peer.HasClosed && !subscriber.OwesMessages, subscriber.ReceivedBefore, subscriber.LastReceived);
            WarnNewcomers(subscriber);
            foreach (LocalTopic topic in subscriber.Topics)
            {
                topic.Expected++;
                _expected.Enqueue((topic, time.GetTimestamp()));
                Remove(topic, subscriber);
            }

            ReleaseExpected();
            foreach (LocalTopic topic in _byName.Values)
            {
                if (peer.HasClosed && topic.SubscribedAt is not null && topic.Unconfirmed.Contains(peer))
                {
                    // It has ended without answering, and the subscription did not wait for it.
                    TellEstimate(peer.Member, topic);
                }

                Confirm(topic, peer);
            }
        }
    }

    /// <inheritdoc cref="LostPublishers.Crashed"/>
    public void Crashed(string name)
    {
        lock (_gate)
        {
            _lost.Crashed(name);
        }
    }

    /// <summary>Called before this node closes its links, after which it can warn no member.</summary>
    public void WarnNewcomers()
    {
        lock (_gate)
        {
            foreach (Subscriber publisher in _peers.Values)
            {
                WarnNewcomers(publisher);
            }
        }
    }

    public void Settled(Peer peer) => CatchUp(peer);

    public void Drained(Peer peer) => CatchUp(peer);

    public void Receive(Peer peer, ReadOnlySpan<byte> message)
    {
        if (message.Length < 1 + sizeof(ulong))
        {
            throw new WireException("A message about a topic is too short.");
        }

        ulong first = BinaryPrimitives.ReadUInt64LittleEndian(message[1..]);
        ReadOnlySpan<byte> rest = message[(1 + sizeof(ulong))..];
        lock (_gate)
        {
            switch ((Operation)message[0])
            {
                case Operation.Subscribe when rest.Length > sizeof(ulong):
                    OnSubscribe(peer, TimeSpan.FromMilliseconds(Math.Min(first, int.MaxValue)), BinaryPrimitives.ReadUInt64LittleEndian(rest), rest[sizeof(ulong)..]);
                    break;
                case Operation.Unsubscribe when _byId.TryGetValue(first, out LocalTopic? topic):
                    _peers[peer].Topics.Remove(topic);
                    _peers[peer].Older.Remove(topic);
                    Remove(topic, _peers[peer]);
                    break;
                case Operation.Begin when rest.Length >= sizeof(ulong) && Subscribed(first) is { } topic:
                    _peers[peer].OwesMessages = false;
                    _positions.Begin(peer.Instance, first, BinaryPrimitives.ReadUInt64LittleEndian(rest));
                    Confirm(topic, peer);
                    break;
                case Operation.Message when rest.Length >= sizeof(ulong):
                    OnMessage(peer, first, BinaryPrimitives.ReadUInt64LittleEndian(rest), rest[sizeof(ulong)..]);
                    break;
                case Operation.Forgotten when Subscribed(first) is { } topic:
                    TellEstimate(peer.Member, topic);
                    break;
                case Operation.Quiet when rest.Length >= sizeof(ulong) && Subscribed(first) is { SubscribedAt: { } since } topic
                    && BinaryPrimitives.ReadUInt64LittleEndian(rest) <= time.GetElapsedTime(since).TotalMilliseconds:
                    // The subscription stopped waiting for this member before that message.
                    TellEstimate(peer.Member, topic);
                    break;
                case Operation.Gone when !_peers.Keys.Any(linked => linked.Instance == first):
                    _lost.Heard(first, ReadMember(rest));
                    break;
                case Operation.Reach when rest.Length >= sizeof(ulong) && Subscribed(first) is { } topic:
                    TellMissed(peer, topic, _positions.Reach(peer.Instance, first, BinaryPrimitives.ReadUInt64LittleEndian(rest)));
                    break;
            }
        }
    }

    /// <summary>A member that has left gets no links with newcomers, but may publish until its last clients are served.</summary>
    private void WarnNewcomers(Subscriber publisher)
    {
        if (publisher.Peer.HasClosed || publisher.Peer.HasLeft)
        {
            foreach (Subscriber other in _peers.Values.Where(other => other != publisher && other.ReceivedBefore < publisher.LastReceived))
            {
                other.Peer.Send(ExchangeKind.Topics, Gone(publisher.Peer.Instance, publisher.Peer.Member));
            }
        }
    }

    private static byte[] Gone(ulong instance, Member member)
    {
        byte[] message = [.. new byte[1 + sizeof(ulong)], .. Encoding.UTF8.GetBytes($"{member.EndPoint} {member.Name}")];
        WriteHeader(message, Operation.Gone, instance);
        return message;
    }

    private static Member ReadMember(ReadOnlySpan<byte> text) =>
        text.Length <= 2 * WireLimits.MaximumNameLength && Encoding.UTF8.GetString(text).Split(' ', 2) is [var address, var name]
        && IPEndPoint.TryParse(address, out IPEndPoint? endPoint)
            ? new Member(name, endPoint, [], default, 0, MemberState.Failed)
            : throw new WireException("A message about a lost publisher must have its address and its name.");

    private static void TellEstimate(Member publisher, LocalTopic topic)
    {
        foreach (TopicQueue queue in topic.Queues)
        {
            queue.Add(0, new QueuedMessage(topic.Name, publisher, default, Missed: 1) { IsEstimate = true });
        }
    }

    private void ReleaseExpected()
    {
        while (_expected.Count > MostOfOneMember / 2 || (_expected.Count > 0 && time.GetElapsedTime(_expected.Peek().Since) > TimeToReturn))
        {
            LocalTopic topic = _expected.Dequeue().Topic;
            topic.Expected--;
            ForgetIfUnused(topic);
        }
    }

    private LocalTopic? Subscribed(ulong id) => _byId.TryGetValue(id, out LocalTopic? topic) && topic.Queues.Count > 0 ? topic : null;

    private void OnSubscribe(Peer peer, TimeSpan age, ulong next, ReadOnlySpan<byte> name)
    {
        if (name.Length > MaximumNameLength)
        {
            throw new WireException($"The name of a topic has 1 to {MaximumNameLength} bytes.");
        }

        Subscriber subscriber = _peers[peer];
        if (subscriber.Topics.Count == MostOfOneMember)
        {
            throw new WireException($"A member can subscribe to at most {MostOfOneMember:N0} topics.");
        }

        LocalTopic topic = Find(Encoding.UTF8.GetString(name));
        if (subscriber.Topics.Add(topic))
        {
            topic.Subscribers = [.. topic.Subscribers, subscriber];
        }

        long began = time.GetTimestamp() - (long)(age.TotalSeconds * time.TimestampFrequency);
        if (next == 0 && age > TimeSpan.Zero && began <= topic.ForgottenUntil)
        {
            peer.Send(ExchangeKind.Topics, Position(Operation.Forgotten, topic, 0));
        }

        long lastPublished = Math.Max(topic.LastPublished, topic.ForgottenUntil);
        if (next == 0 && age == TimeSpan.Zero && lastPublished != long.MinValue)
        {
            peer.Send(ExchangeKind.Topics, Position(Operation.Quiet, topic, (ulong)time.GetElapsedTime(lastPublished).TotalMilliseconds));
        }

        next = next > 0 ? next : age == TimeSpan.Zero ? topic.Next : topic.NextAt(began);
        peer.Send(ExchangeKind.Topics, Position(Operation.Begin, topic, next));
        if (next < topic.Next)
        {
            subscriber.Older[topic] = next;
        }
    }

    /// <summary>Sends a member what it has missed, in the order of publication, and from then on what is published.</summary>
    private void CatchUp(Peer peer)
    {
        long? next = 0;
        while (next is { } position)
        {
            lock (_gate)
            {
                if (!_peers.TryGetValue(peer, out Subscriber? subscriber) || subscriber.IsUpToDate)
                {
                    return;
                }

                if (position == 0 && subscriber.Older.Count == 0)
                {
                    position = subscriber.Position;
                }

                // In pieces, so that publishers do not wait for long.
                next = subscriber.CatchUp(_log, position, most: 1000);
                peer.Flush(onThisThread: false);
                if (next != _log.End)
                {
                    continue;
                }

                foreach (LocalTopic topic in subscriber.HasMissed ? subscriber.Topics : subscriber.Older.Where(older => older.Value < older.Key.Next).Select(older => older.Key))
                {
                    peer.Send(ExchangeKind.Topics, Position(Operation.Reach, topic, topic.Next));
                }

                subscriber.Older.Clear();
                subscriber.HasMissed = false;
                subscriber.IsUpToDate = true;
                return;
            }
        }
    }

    private void TellMissed(Peer peer, LocalTopic topic, long count)
    {
        if (count > 0)
        {
            _missed += count;
            foreach (TopicQueue queue in topic.Queues)
            {
                queue.Add(peer.Instance, new QueuedMessage(topic.Name, peer.Member, default, count));
            }
        }
    }

    private void OnMessage(Peer peer, ulong id, ulong number, ReadOnlySpan<byte> bytes)
    {
        if (!_byId.TryGetValue(id, out LocalTopic? topic) || _positions.Take(peer.Instance, id, number) is not { } missed)
        {
            return;
        }

        _peers[peer].LastReceived = ++_received;
        TellMissed(peer, topic, missed);
        byte[] payload = GC.AllocateUninitializedArray<byte>(bytes.Length);
        bytes.CopyTo(payload);
        var message = new QueuedMessage(topic.Name, peer.Member, payload, Missed: 0, topic.Queues.Count == 1 ? payload : null);
        foreach (TopicQueue queue in topic.Queues)
        {
            queue.Add(peer.Instance, message);
        }
    }

    private static void Confirm(LocalTopic topic, Peer peer)
    {
        if (topic.Unconfirmed.Remove(peer) && topic.Unconfirmed.Count == 0)
        {
            EndWaits(topic);
        }
    }

    private static void EndWaits(LocalTopic topic)
    {
        foreach (TaskCompletionSource waiting in topic.Waiting)
        {
            waiting.TrySetResult();
        }

        topic.Waiting.Clear();
    }

    private void Remove(LocalTopic topic, Subscriber subscriber)
    {
        topic.Subscribers = [.. topic.Subscribers.Where(other => other != subscriber)];
        ForgetIfUnused(topic);
    }

    private LocalTopic Find(string name)
    {
        if (_byName.TryGetValue(name, out LocalTopic? topic))
        {
            return topic;
        }

        if (_byName.Count == MostTopics)
        {
            throw new InvalidOperationException($"There are {MostTopics:N0} topics already.");
        }

        topic = new LocalTopic(name, XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(name)), _firstNumber) { ForgottenUntil = _forgottenUntil };
        _byId.Add(topic.Id, topic);
        _byName.Add(name, topic);
        ForgetIfUnused(topic);
        return topic;
    }

    /// <summary>Forgets the topic some time after nothing subscribes to it any more.</summary>
    private void ForgetIfUnused(LocalTopic topic)
    {
        if (topic.IsUsed)
        {
            return;
        }

        _unused.Enqueue(topic);
        if (_unused.Count > MostUnused && _unused.Dequeue() is { IsUsed: false } oldest && _byId.GetValueOrDefault(oldest.Id) == oldest)
        {
            // A topic is here once for each time that it fell out of use. A new one of the same name stays.
            _byName.Remove(oldest.Name);
            _byId.Remove(oldest.Id);
            _firstNumber = Math.Max(_firstNumber, oldest.Next);
            _forgottenUntil = Math.Max(_forgottenUntil, oldest.LastPublished);
        }
    }

    private byte[] Subscribe(LocalTopic topic, ulong next)
    {
        byte[] message = new byte[HeaderLength + Encoding.UTF8.GetByteCount(topic.Name)];
        WriteHeader(message, Operation.Subscribe, topic.SubscribedAt is { } began ? (ulong)(time.GetElapsedTime(began) + OnItsWay).TotalMilliseconds : 0, next);
        Encoding.UTF8.GetBytes(topic.Name, message.AsSpan(HeaderLength));
        return message;
    }

    private static byte[] Position(Operation operation, LocalTopic topic, ulong next)
    {
        byte[] message = new byte[HeaderLength];
        WriteHeader(message, operation, topic.Id, next);
        return message;
    }

    private static void WriteHeader(Span<byte> message, Operation operation, ulong first, ulong? second = null)
    {
        message[0] = (byte)operation;
        BinaryPrimitives.WriteUInt64LittleEndian(message[1..], first);
        if (second is { } value)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(message[(1 + sizeof(ulong))..], value);
        }
    }
}
