using System.Net;
using Gossip.Messaging.Links;
using Gossip.Messaging.Topics;
using Gossip.Wire;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Messaging.Tests;

public sealed class TopicExchangeTests
{
    [Test]
    public void One_member_can_subscribe_to_half_of_all_topics()
    {
        var topics = new TopicExchange(TimeProvider.System, logBytes: 0);
        var greedy = new SilentPeer(1);
        var modest = new SilentPeer(2);
        topics.Linked(greedy);
        topics.Linked(modest);
        for (int i = 0; i < TopicTable.MostOfOneMember; i++)
        {
            topics.Receive(greedy, Subscribe(i));
        }

        Assert.That(() => topics.Receive(greedy, Subscribe(-1)), Throws.TypeOf<WireException>());
        topics.Receive(modest, Subscribe(-1));
        Assert.That(modest.SentCount, Is.EqualTo(1), "the answer to its subscription");
    }

    [Test]
    public void A_member_refuses_the_subscription_that_others_would_not_accept()
    {
        var topics = new TopicExchange(TimeProvider.System, logBytes: 0);
        var queue = new TopicQueue(maximumCount: 1, maximumBytes: 1);
        for (int i = 0; i < TopicTable.MostOfOneMember; i++)
        {
            topics.Subscribe($"topic {i}", queue);
        }

        Assert.That(() => topics.Subscribe("one more", queue), Throws.InvalidOperationException);
        topics.Unsubscribe("topic 1", queue);
        topics.Subscribe("one more", queue);
    }

    [Test]
    public async Task A_publisher_leaves_a_burst_to_the_links_although_its_own_writes_are_slow()
    {
        var time = new FakeTimeProvider();
        var topics = new TopicExchange(time, logBytes: 0);
        DateTimeOffset start = time.GetUtcNow();
        var subscriber = new SilentPeer(1) { WriteOnCaller = () => time.Advance(TimeSpan.FromMilliseconds(1)) };
        topics.Linked(subscriber);
        topics.Receive(subscriber, Subscribe(1));
        topics.Settled(subscriber);

        for (int i = 0; i < 100; i++)
        {
            await topics.PublishAsync("topic 1", new byte[TopicMessage.HeaderLength], null, subscriber.Member, default);
        }

        Assert.That(time.GetUtcNow() - start, Is.EqualTo(TimeSpan.FromMilliseconds(16)));
    }

    [Test]
    public void A_member_that_claims_the_instance_of_another_cannot_suppress_its_messages()
    {
        var topics = new TopicExchange(TimeProvider.System, logBytes: 0);
        topics.Subscribe("a", new TopicQueue(maximumCount: 10, maximumBytes: 10));
        ulong id = new TopicTable(TimeProvider.System).GetOrAdd("a").Id;
        SilentPeer liar = new(1, "liar"), honest = new(1, "honest");
        topics.Linked(liar);
        topics.Receive(liar, TopicMessage.Create(TopicOperation.Begin, id, 1000));

        topics.Linked(honest);
        topics.Receive(honest, TopicMessage.Create(TopicOperation.Begin, id, 1));
        topics.Receive(honest, TopicMessage.Create(TopicOperation.Message, id, 1));

        Assert.That(topics.ReceivedCount, Is.EqualTo(1));
    }

    [Test]
    public void Links_that_keep_ending_cause_a_warning_unless_they_bring_what_was_missed([Values] bool catchesUp)
    {
        var time = new FakeTimeProvider();
        var receiver = new TopicReceiver(new TopicTable(time), time);
        var queue = new TopicQueue(maximumCount: 10, maximumBytes: 10);
        receiver.Subscribe("a", queue);

        for (int link = 0; link < 3; link++)
        {
            var peer = new SilentPeer(1);
            receiver.Linked(peer);
            receiver.Receive(peer, new TopicMessage(TopicMessage.Create(catchesUp ? TopicOperation.CaughtUp : TopicOperation.Begin)));
            time.Advance(TimeSpan.FromSeconds(20));
            receiver.Lost(peer);
            receiver.WarnIfDue();
        }

        Assert.That(queue.TryTake(out _), Is.EqualTo(!catchesUp));
    }

    private static byte[] Subscribe(int topic) => TopicMessage.Subscribe($"topic {topic}", TimeSpan.Zero, next: 0);

    private sealed class SilentPeer(ulong instance, string? name = null) : Peer
    {
        public int SentCount { get; private set; }

        public Action? WriteOnCaller { get; init; }

        public override Member Member { get; } = new(name ?? $"{instance}", new IPEndPoint(IPAddress.Loopback, 1));

        public override ulong Instance => instance;

        public override void Send(ExchangeKind kind, ReadOnlyMemory<byte> message) => SentCount++;

        public override void Flush(bool onThisThread) => (onThisThread ? WriteOnCaller : null)?.Invoke();
    }
}
