namespace Gossip.Messaging.Topics;

/// <summary>The topics of a node. Those without subscribers are forgotten after a while. Guarded by <see cref="TopicExchange"/>.</summary>
internal sealed class TopicTable
{
    /// <summary>The most topics that one member can subscribe to.</summary>
    public const int MostOfOneMember = 500_000;

    /// <summary>The most topics that are remembered although nothing subscribes to them. They show how much a member missed that was cut off.</summary>
    private const int MostUnused = 10_000;

    private readonly Dictionary<string, LocalTopic> _byName = new(StringComparer.Ordinal);
    private readonly Queue<LocalTopic> _unused = new();

    /// <summary>The first number of new topics: above those of all forgotten ones.</summary>
    private ulong _firstNumber = 1;

    /// <summary>When this node last published to a topic that it has forgotten.</summary>
    private long _forgottenUntil = long.MinValue;
    private ulong _lastId;

    public LocalTopic? Find(string name) => _byName.GetValueOrDefault(name);

    public LocalTopic GetOrAdd(string name)
    {
        if (_byName.TryGetValue(name, out LocalTopic? topic))
        {
            return topic;
        }

        topic = new LocalTopic(name, ++_lastId, _firstNumber) { ForgottenUntil = _forgottenUntil };
        _byName.Add(name, topic);
        ForgetIfUnused(topic);
        return topic;
    }

    /// <summary>Forgets the topic some time after nothing subscribes to it any more.</summary>
    public void ForgetIfUnused(LocalTopic topic)
    {
        if (topic.IsUsed)
        {
            return;
        }

        _unused.Enqueue(topic);
        if (_unused.Count > MostUnused && _unused.Dequeue() is { IsUsed: false } oldest && Find(oldest.Name) == oldest)
        {
            // A topic is here once for each time that it fell out of use. A new one of the same name stays.
            _byName.Remove(oldest.Name);
            _firstNumber = Math.Max(_firstNumber, oldest.Next);
            _forgottenUntil = Math.Max(_forgottenUntil, oldest.LastPublished);
        }
    }
}
