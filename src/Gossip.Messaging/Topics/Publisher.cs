using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Gossip.Messaging.Links;

namespace Gossip.Messaging.Topics;

/// <summary>
/// One run of another member's messenger, and how far this node has got with its messages. It outlasts a link, so that the next one goes on where
/// the last has ended. Guarded by <see cref="TopicExchange"/>.
/// </summary>
internal sealed class Publisher(ulong instance, Member member)
{
    public ulong Instance => instance;

    public Member Member { get; set; } = member;

    /// <summary>Its link, while it has one.</summary>
    public Peer? Peer { get; set; }

    /// <summary>The number of its next message, by the ID of the topic.</summary>
    public Dictionary<ulong, ulong> Next { get; set; } = [];

    /// <summary>The number of subscriptions that were sent over its link. It answers them in order.</summary>
    public long Asked { get; set; }

    public long Answered { get; set; }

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

    /// <summary>Moves on to the number that comes next in a topic.</summary>
    /// <returns>The number of messages that were passed; 0 if they belong to an earlier subscription.</returns>
    public long MoveTo(ulong topic, ulong next)
    {
        ref ulong expected = ref CollectionsMarshal.GetValueRefOrNullRef(Next, topic);
        if (Unsafe.IsNullRef(ref expected) || next <= expected)
        {
            return 0;
        }

        long passed = (long)(next - expected);
        expected = next;
        return passed;
    }
}
