namespace Gossip.Messaging;

/// <summary>A message of a topic, or word that some messages were missed.</summary>
/// <typeparam name="T">The type of the message.</typeparam>
public readonly record struct Received<T>
{
    private readonly T _message;

    /// <summary>Creates a message, for tests of code that reads some.</summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="publisher">The member that published it.</param>
    /// <param name="message">The message.</param>
    public Received(string topic, Member publisher, T message)
    {
        Topic = topic;
        Publisher = publisher;
        _message = message;
    }

    /// <summary>Creates word of missed messages, for tests of code that reads some.</summary>
    /// <param name="topic">The name of the topic.</param>
    /// <param name="publisher">The member that published them.</param>
    /// <param name="missed">The number of missed messages, at least 1.</param>
    public Received(string topic, Member publisher, long missed)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(missed, 1);
        Topic = topic;
        Publisher = publisher;
        Missed = missed;
        _message = default!;
    }

    /// <summary>The name of the topic.</summary>
    public string Topic { get; }

    /// <summary>The member that published the message or the missed ones. It may be this node.</summary>
    public Member Publisher { get; }

    /// <summary>
    /// 0 for a message. Otherwise the number of messages that were missed at this point, because a connection broke, the cluster was partitioned,
    /// or this subscriber was too slow. It may be too high, and is never too low unless <see cref="IsEstimate"/> is set.
    /// </summary>
    public long Missed { get; }

    /// <summary>
    /// Whether the publisher can no longer say how many messages were missed, mostly because it has crashed or stays out of reach.
    /// There may have been none, or more than <see cref="Missed"/>. <see cref="Publisher"/> is then a member that has ended, or from
    /// which this one was apart.
    /// </summary>
    public bool IsEstimate { get; init; }

    /// <summary>The message.</summary>
    /// <exception cref="InvalidOperationException">There is none, because messages were missed: see <see cref="Missed"/>.</exception>
    public T Message => Missed == 0
        ? _message
        : throw new InvalidOperationException($"{Missed:N0} messages of {Publisher?.Name} were missed here. Check {nameof(Missed)} before you read {nameof(Message)}.");

    /// <summary>Returns the topic, the publisher, and the message or the number of missed ones.</summary>
    /// <returns>A text for people.</returns>
    public override string ToString() =>
        $"{Topic} from {Publisher?.Name}: {(Missed == 0 ? _message : IsEstimate ? "messages may be missing" : $"{Missed:N0} missed")}";
}
