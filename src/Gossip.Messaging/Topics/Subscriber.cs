using Gossip.Messaging.Links;

namespace Gossip.Messaging.Topics;

/// <summary>Another member, and what it gets of this node's messages. Guarded by <see cref="TopicExchange"/>.</summary>
internal sealed class Subscriber(Connection connection, long end)
{
    /// <summary>The number of messages of the log that are looked at in one piece.</summary>
    private const int Piece = 1000;

    /// <summary>The number of the first message of each topic that it has subscribed to while it was behind.</summary>
    private Dictionary<LocalTopic, ulong> _first = [];

    /// <summary>The position in the log from which it has to catch up; <see langword="null"/> if it gets messages as they are published.</summary>
    private long? _behind = end;

    public Connection Connection => connection;

    /// <summary>The topics that it subscribes to.</summary>
    public HashSet<LocalTopic> Topics { get; } = [];

    /// <summary>Whether the subscriptions have arrived that it had when it was linked. Only those can ask for earlier messages.</summary>
    public bool IsSettled { get; set; }

    /// <summary>Whether messages of the log are still to be sent to it.</summary>
    public bool IsBehind => _behind is not null;

    /// <returns>Whether the topic is new.</returns>
    public bool Add(LocalTopic topic, ulong first)
    {
        if (_behind is not null)
        {
            _first[topic] = first;
            _behind = first < topic.Next && !IsSettled ? -1 : _behind;
        }

        return Topics.Add(topic);
    }

    public bool Remove(LocalTopic topic)
    {
        _first.Remove(topic);
        return Topics.Remove(topic);
    }

    /// <summary>Queues a new message. A member that is behind gets it from the log later, in the same order.</summary>
    public void Send(ReadOnlyMemory<byte> message, RentedBytes? rented, byte[]? trace, long position) =>
        _behind ??= connection.TrySend(ExchangeKind.Topics, message, rented, trace) ? null : position;

    /// <summary>Sends a piece of what the member has missed, and reports what the log no longer has.</summary>
    /// <returns>Whether another piece can follow now.</returns>
    public bool CatchUp(MessageLog log)
    {
        if (!IsSettled || _behind is not { } position)
        {
            return false;
        }

        log.Trim();
        if (position < log.Start)
        {
            ReportDroppedSince(position);
            position = log.Start;
        }

        long pieceEnd = Math.Min(log.End, position + Piece);
        while (position < pieceEnd && (!Wants(log[position]) || connection.TrySend(ExchangeKind.Topics, log.Read(position), null, log[position].Trace)))
        {
            position++;
        }

        if (position < log.End)
        {
            _behind = position;
            connection.Flush(onThisThread: false);
            return position == pieceEnd;
        }

        (_behind, _first) = (null, []);
        connection.Send(ExchangeKind.Topics, TopicMessage.Create(TopicOperation.CaughtUp, []));
        return false;
    }

    private bool Wants(in LoggedMessage message) => Topics.Contains(message.Topic) && message.Number >= _first.GetValueOrDefault(message.Topic);

    private void ReportDroppedSince(long position)
    {
        foreach (LocalTopic topic in Topics.Where(topic => topic.Dropped.Position >= position && topic.Dropped.Next > _first.GetValueOrDefault(topic)))
        {
            connection.Send(ExchangeKind.Topics, TopicMessage.Create(TopicOperation.Reach, [topic.Id, topic.Dropped.Next]));
        }
    }
}
