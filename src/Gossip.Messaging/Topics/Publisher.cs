using System.Runtime.InteropServices;
using Gossip.Messaging.Links;

namespace Gossip.Messaging.Topics;

/// <summary>
/// How far this node has got with the messages of a peer, so that its next connection goes on where the last has ended. Guarded by
/// <see cref="TopicExchange"/>.
/// </summary>
internal sealed class Publisher
{
    /// <summary>The subscribed topics, by the publisher's ID.</summary>
    private Dictionary<ulong, LocalTopic> _topics = [];

    /// <summary>For each <see cref="LocalTopic.Subscription"/>: the publisher's ID of the topic, and the number of its next message there.</summary>
    private Dictionary<ulong, (ulong Id, ulong Next)> _positions = [];

    /// <summary>The connection whose messages count.</summary>
    public Connection? Connection { get; private set; }

    /// <summary>When its last message arrived.</summary>
    public long LastMessage { get; set; } = long.MinValue;

    /// <summary>Continues on another connection, or none, with the subscriptions that this node still has.</summary>
    public void Use(Connection? connection, Func<ulong, bool> isSubscribed) =>
        (Connection, _topics, _positions) = (connection, [], _positions.Where(position => isSubscribed(position.Key)).ToDictionary());

    public LocalTopic? Find(ulong id) => _topics.GetValueOrDefault(id);

    /// <summary>Returns the number of its next message in a topic; 0 if that is not known.</summary>
    public ulong Next(LocalTopic topic) => _positions.GetValueOrDefault(topic.Subscription).Next;

    public void Begin(LocalTopic topic, ulong id, ulong next)
    {
        Forget(topic);
        (_topics[id], _positions[topic.Subscription]) = (topic, (id, next));
    }

    /// <summary>Moves on to the number that comes next in a topic that has begun.</summary>
    /// <returns>The number of messages that were passed.</returns>
    public long MoveTo(LocalTopic topic, ulong next)
    {
        ref ulong expected = ref CollectionsMarshal.GetValueRefOrNullRef(_positions, topic.Subscription).Next;
        long passed = Math.Max(0, (long)(next - expected));
        expected += (ulong)passed;
        return passed;
    }

    public void Forget(LocalTopic topic)
    {
        if (_positions.Remove(topic.Subscription, out (ulong Id, ulong) position) && Find(position.Id) == topic)
        {
            _topics.Remove(position.Id);
        }
    }
}
