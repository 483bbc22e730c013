using System.Runtime.InteropServices;
using Gossip.Messaging.Links;

namespace Gossip.Messaging.Topics;

/// <summary>
/// One run of another member's messenger, and how far this node has got with its messages. It outlasts a link, so that the next one goes on where
/// the last has ended. Guarded by <see cref="TopicExchange"/>.
/// </summary>
internal sealed class Publisher(ulong instance, Member member)
{
    /// <summary>The subscribed topics, by the publisher's ID.</summary>
    private Dictionary<ulong, LocalTopic> _topics = [];

    /// <summary>Its ID of each subscribed topic, and the number of its next message there.</summary>
    private Dictionary<LocalTopic, (ulong Id, ulong Next)> _positions = [];

    public ulong Instance => instance;

    public Member Member { get; set; } = member;

    /// <summary>Its link, while it has one.</summary>
    public Peer? Peer { get; set; }

    /// <summary>The number of messages that this node had received from all members when this one was first linked.</summary>
    public long? ReceivedBefore { get; set; }

    /// <summary>The same number, after the last message of this member.</summary>
    public long LastReceived { get; set; }

    /// <summary>Whether it has sent or reported what it published before its latest link.</summary>
    public bool HasCaughtUp { get; set; }

    /// <summary>Since when all of its links have ended before it had caught up.</summary>
    public long? BehindSince { get; set; }

    /// <summary>The name counts too, so a member cannot take over the numbers of another by claiming its instance.</summary>
    public bool Is(ulong otherInstance, Member other) => otherInstance == instance && other.Name == Member.Name;

    public LocalTopic? Find(ulong id) => _topics.GetValueOrDefault(id);

    /// <summary>Returns the number of its next message in a topic; 0 if that is not known.</summary>
    public ulong Next(LocalTopic topic) => _positions.GetValueOrDefault(topic).Next;

    public void Begin(LocalTopic topic, ulong id, ulong next)
    {
        Forget(topic);
        (_topics[id], _positions[topic]) = (topic, (id, next));
    }

    /// <summary>Moves on to the number that comes next in a topic that has begun.</summary>
    /// <returns>The number of messages that were passed.</returns>
    public long MoveTo(LocalTopic topic, ulong next)
    {
        ref ulong expected = ref CollectionsMarshal.GetValueRefOrNullRef(_positions, topic).Next;
        long passed = Math.Max(0, (long)(next - expected));
        expected += (ulong)passed;
        return passed;
    }

    public void Forget(LocalTopic topic)
    {
        if (_positions.Remove(topic, out (ulong Id, ulong) position))
        {
            _topics.Remove(position.Id);
        }
    }

    /// <summary>Keeps only what its next link needs. One that has closed never comes back.</summary>
    public void Unlink(bool hasClosed) => (Peer, _topics, _positions) = (null, [], hasClosed ? [] : _positions);
}
