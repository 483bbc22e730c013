using Gossip.Messaging.Calls;

namespace Gossip.Messaging.Topics;

/// <summary>What this node knows of a topic: its subscribers, and the numbers of its own messages. Guarded by <see cref="TopicExchange"/>.</summary>
internal sealed class LocalTopic(string name, ulong id, ulong firstNumber)
{
    /// <summary>The most times that are remembered together with the number that came next. Older ones are further apart.</summary>
    private const int MostMarks = 32;

    private static readonly TimeSpan BetweenMarks = TimeSpan.FromSeconds(0.1);

    private readonly List<Mark> _marks = [];

    public string Name => name;

    /// <summary>Stands for the name in this node's messages. It is no hash, because users of an application may choose names that collide.</summary>
    public ulong Id => id;

    /// <summary>The number of the next message that this node publishes.</summary>
    public ulong Next { get; private set; } = firstNumber;

    /// <summary>Where in the log the latest message was that has left it, and the number after that message.</summary>
    public (long Position, ulong Next) Dropped { get; set; } = (-1, firstNumber);

    /// <summary>The ID of this process's latest subscription.</summary>
    public ulong Subscription { get; set; }

    /// <summary>The other members that subscribe. Replaced, and never changed, so it can be read without the lock.</summary>
    public Subscriber[] Subscribers { get; set; } = [];

    /// <summary>The subscriptions in this process.</summary>
    public List<TopicQueue> Queues { get; } = [];

    /// <summary>
    /// When the subscription of this process was complete; <see langword="null"/> until then. What was published before does not count as missed.
    /// </summary>
    public long? SubscribedAt { get; set; }

    /// <summary>The members that have not confirmed this process's subscription yet.</summary>
    public HashSet<Publisher> Unconfirmed { get; } = [];

    /// <summary>Announces when <see cref="Unconfirmed"/> has become empty, or has only silent peers. Created by the first wait.</summary>
    public Changes? Confirmed { get; set; }

    /// <summary>The members whose messages the subscriptions in this process get.</summary>
    public MessageScope Scope => Queues[0].Scope;

    /// <summary>When this node last published here.</summary>
    public long LastPublished => _marks.Count > 0 ? _marks[^1].Last : long.MinValue;

    /// <summary>Up to when this node may have published to a topic of this name that it has forgotten.</summary>
    public long ForgottenUntil { get; init; }

    /// <summary>The number of subscribers whose link has just ended, and may come back.</summary>
    public int Expected { get; set; }

    public bool IsUsed => Expected > 0 || Subscribers.Length > 0 || Queues.Count > 0;

    /// <summary>Passes a message, or a notice of missed ones, to the subscriptions in this process.</summary>
    public void Deliver(ulong publisher, in QueuedMessage message)
    {
        foreach (TopicQueue queue in Queues)
        {
            queue.Add(publisher, message);
        }
    }

    /// <summary>Counts a message that this node publishes.</summary>
    /// <returns>Its number.</returns>
    public ulong Publish(TimeProvider time, long now)
    {
        if (_marks.Count == 0 || time.GetElapsedTime(_marks[^1].First, now) >= BetweenMarks)
        {
            if (_marks.Count == MostMarks)
            {
                JoinTwoMarks(now);
            }

            _marks.Add(new Mark(now, now, Next));
        }
        else
        {
            _marks[^1] = _marks[^1] with { Last = now };
        }

        return Next++;
    }

    /// <summary>Returns the number that came next at a time, or a slightly lower one.</summary>
    /// <returns>The number, and the latest time at which a message before it can have been published.</returns>
    public (ulong Next, long Earlier) NextAt(long time)
    {
        int before = _marks.FindLastIndex(mark => mark.Last <= time);
        return (before + 1 < _marks.Count ? _marks[before + 1].Next : Next, before >= 0 ? _marks[before].Last : ForgottenUntil);
    }

    /// <summary>Joins the two that cover the least time for their age.</summary>
    private void JoinTwoMarks(long now)
    {
        int later = Enumerable.Range(1, _marks.Count - 1).MinBy(i => (double)(_marks[i].Last - _marks[i - 1].First) / (now - _marks[i - 1].First));
        _marks[later - 1] = _marks[later - 1] with { Last = _marks[later].Last };
        _marks.RemoveAt(later);
    }

    /// <summary>A time in which messages were published.</summary>
    /// <param name="First">When the first one was.</param>
    /// <param name="Last">When the last one was.</param>
    /// <param name="Next">The number of the first one.</param>
    private readonly record struct Mark(long First, long Last, ulong Next);
}
