using Gossip.Messaging.Links;
using Gossip.Messaging.Topics;
using Gossip.Simulation;
using Gossip.Wire;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Messaging.Tests.Topics;

public sealed class TopicExchangeTests
{
    [Test]
    [Category("Medium")]
    public void A_member_with_too_many_topics_costs_only_itself()
    {
        var topics = Create(TimeProvider.System);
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
    [Category("Medium")]
    public void A_member_refuses_the_subscription_that_others_would_not_accept()
    {
        var topics = Create(TimeProvider.System);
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
    public void A_publisher_leaves_a_burst_to_the_links_although_its_own_writes_are_slow()
    {
        var time = new FakeTimeProvider();
        var topics = Create(time);
        DateTimeOffset start = time.GetUtcNow();
        var subscriber = new SilentPeer(1) { WriteOnCaller = () => time.Advance(TimeSpan.FromMilliseconds(1)) };
        topics.Linked(subscriber);
        topics.Receive(subscriber, Subscribe(1));
        topics.Settled(subscriber);

        for (int i = 0; i < 100; i++)
        {
            var publication = new Publication("topic 1", new byte[TopicMessage.HeaderLength]);
            Assert.That(topics.PublishOrWait(publication, subscriber.Member, hasWaited: false, default), Is.Null);
        }

        Assert.That(time.GetUtcNow() - start, Is.EqualTo(TimeSpan.FromMilliseconds(16)));
    }

    [Test]
    public void A_member_that_claims_the_instance_of_another_cannot_suppress_its_messages()
    {
        Peers peers = CreatePeers(TimeProvider.System, out TopicExchange topics);
        topics.Subscribe("a", new TopicQueue(maximumCount: 10, maximumBytes: 10));
        SilentPeer liar = new(1, "liar"), honest = new(1, "honest");
        Link(peers, liar);
        topics.Receive(liar, TopicMessage.Create(TopicOperation.Begin, [1, 1, 1000, 0]));

        Link(peers, honest);
        Assert.That(new TopicMessage(honest.Last.Span)[1], Is.Zero, "the number that it is asked for");
        topics.Receive(honest, TopicMessage.Create(TopicOperation.Begin, [1, 1, 1, 0]));
        topics.Receive(honest, TopicMessage.Create(TopicOperation.Message, [1, 1]));

        Assert.That(topics.ReceivedCount, Is.EqualTo(1));
    }

    [Test]
    public void Links_that_keep_ending_cause_a_warning_unless_they_bring_what_was_missed([Values] bool catchesUp)
    {
        using var simulator = new Simulator(1);
        Peers peers = CreatePeers(simulator.Time, out TopicExchange topics);
        _ = simulator.Start(() => peers.RunAsync(isRestart: false, default));
        var queue = new TopicQueue(maximumCount: 10, maximumBytes: 10);
        topics.Subscribe("a", queue);

        for (int link = 0; link < 3; link++)
        {
            var peer = new SilentPeer(1);
            Link(peers, peer);
            topics.Receive(peer, TopicMessage.Create(catchesUp ? TopicOperation.CaughtUp : TopicOperation.Reach, [1, 1]));
            simulator.Advance(TimeSpan.FromSeconds(20));
            peers.Lost(peer);
            simulator.Advance(TimeSpan.FromSeconds(0.1));
        }

        Assert.That(queue.TryTake(out _), Is.EqualTo(!catchesUp));
    }

    [Test]
    public void A_node_that_loses_300_links_asks_for_no_message_again()
    {
        Peers table = CreatePeers(new FakeTimeProvider(), out TopicExchange topics);
        topics.Subscribe("a", new TopicQueue(maximumCount: 10, maximumBytes: 10));
        List<SilentPeer> peers = [.. Enumerable.Range(1, 300).Select(instance => new SilentPeer((ulong)instance))];
        foreach (SilentPeer peer in peers)
        {
            Link(table, peer);
            topics.Receive(peer, TopicMessage.Create(TopicOperation.Begin, [1, 1, 1, 0]));
            topics.Receive(peer, TopicMessage.Create(TopicOperation.Message, [1, 1]));
        }

        peers.ForEach(table.Lost);
        peers.ForEach(peer => Link(table, peer));

        Assert.That(peers.Select(peer => new TopicMessage(peer.Last.Span)[1]), Is.All.EqualTo(2));
    }

    [Test]
    public void A_busy_topic_finds_the_number_of_a_time_closely([Values(1, 10, 100)] int secondsAgo)
    {
        var time = new FakeTimeProvider();
        var topic = new LocalTopic("a", id: 1, firstNumber: 1);
        for (int i = 0; i < 6000; i++)
        {
            time.Advance(TimeSpan.FromSeconds(0.1));
            topic.Publish(time, time.GetTimestamp());
        }

        ulong since = topic.Next - topic.NextAt(time.GetTimestamp() - (secondsAgo * time.TimestampFrequency)).Next;

        Assert.That(since, Is.InRange(10 * secondsAgo, 15 * secondsAgo));
    }

    private static TopicExchange Create(TimeProvider time) => new(new Peers(time, ""), time, logBytes: 0);

    private static Peers CreatePeers(TimeProvider time, out TopicExchange topics)
    {
        var peers = new Peers(time, "");
        peers.Exchanges[ExchangeKind.Topics] = topics = new TopicExchange(peers, time, logBytes: 0);
        return peers;
    }

    private static void Link(Peers peers, SilentPeer peer) => peers.Linked(peer, peer.Member, new Greeting(peer.Instance, Abilities.None, TimeSpan.Zero, ""));

    private static byte[] Subscribe(int topic) => TopicMessage.Create(TopicOperation.Subscribe, [1, 0, 0], $"topic {topic}");

    private sealed class SilentPeer(ulong instance, string? name = null) : FakeConnection(instance, name)
    {
        public int SentCount { get; private set; }

        public ReadOnlyMemory<byte> Last { get; private set; }

        public Action? WriteOnCaller { get; init; }

        public override void Send(ExchangeKind kind, ReadOnlyMemory<byte> message) => (SentCount, Last) = (SentCount + 1, message);

        public override void Flush(bool onThisThread) => (onThisThread ? WriteOnCaller : null)?.Invoke();
    }
}
