using Gossip.Wire;

namespace Gossip.UserMessages.Inbox;

/// <summary>A number of messages and the total bytes of their payloads, for checking them against the inbox's limits.</summary>
internal readonly record struct MessageLoad(int Count, long Bytes);

/// <summary>
/// The inbox's storage: the messages that the application has not read yet, in the order of their arrival, within a limit of count and of
/// bytes. Its owner locks it.
/// </summary>
internal sealed class UnreadMessages(int maximumCount, long maximumBytes)
{
    /// <summary>
    /// The estimated memory that a message takes besides its payload, in bytes: its objects, its address and its list node. It counts
    /// against the inbox's limit of bytes.
    /// </summary>
    public const int Overhead = 256;

    private readonly LinkedList<Entry> _entries = [];

    /// <summary>
    /// The newest unread broadcast of each key, so that a newer one can replace it. It exists only while superseded values are skipped,
    /// from <see cref="SkipOlderValues"/> until the inbox is empty, and is otherwise <see langword="null"/>.
    /// </summary>
    private Dictionary<ulong, LinkedListNode<Entry>>? _lastValues;
    private long _bytes;
    private long _lastPlace;
    private long _takenPlace;
    private int _skipped;

    public int Count => _entries.Count;

    public TimeSpan? OldestArrival => _entries.First?.Value.Arrived;

    /// <summary>
    /// Whether a message of <paramref name="length"/> bytes fits within the limits, if <paramref name="others"/> are added first. Its own
    /// overhead is not counted, so that the longest message fits into the smallest inbox.
    /// </summary>
    public bool Fits(int length, MessageLoad others = default)
    {
        long count = (long)Count + others.Count;
        long bytes = _bytes + others.Bytes;
        bool isFull = count >= maximumCount || bytes + (count * Overhead) >= maximumBytes;
        return !isFull && bytes + length <= maximumBytes;
    }

    /// <summary>
    /// Appends a message, and returns whether it fitted. While superseded values are being skipped, a keyed broadcast replaces the unread
    /// one with its key, and can use that one's room.
    /// </summary>
    /// <param name="message">The message.</param>
    /// <param name="arrived">When it arrived.</param>
    /// <param name="isRead">Whether the reader is reading, so that a value whose turn has come should stay.</param>
    public bool TryAdd(UserMessage message, TimeSpan arrived, bool isRead)
    {
        // A new value goes to the end. So a key that changes often would never be read, if each value made way for the next.
        LinkedListNode<Entry>? older = FindOlderValue(message);
        if (isRead && older?.Value.FirstPlace < _takenPlace)
        {
            older = null;
        }

        if (!Fits(message.Payload.Length, older is null ? default : new(-1, -older.Value.Message.Payload.Length)))
        {
            return false;
        }

        _bytes += message.Payload.Length;
        _lastPlace++;
        Replace(older, _entries.AddLast(new Entry(message, arrived, _lastPlace, FirstPlace: _lastPlace)));
        return true;
    }

    /// <returns>The oldest message, or <see langword="null"/> if there is none.</returns>
    public UserMessage? TryTake()
    {
        if (_entries.First is not { } first)
        {
            return null;
        }

        Remove(first);
        _takenPlace = first.Value.Place;
        if (Count == 0)
        {
            _lastValues = null;
        }
        else if (first.Value.Message.BroadcastKey is { } key && _lastValues?.GetValueOrDefault(key.Series) == first)
        {
            _lastValues.Remove(key.Series);
        }

        return first.Value.Message;
    }

    /// <summary>
    /// Removes each unread broadcast for which a newer one with the same key is in the inbox, and goes on doing so for new arrivals until
    /// the inbox is empty. This lets a lagging reader catch up.
    /// </summary>
    public void SkipOlderValues()
    {
        if (_lastValues is null)
        {
            _lastValues = [];
            for (LinkedListNode<Entry>? node = _entries.First; node is not null; node = node.Next)
            {
                Replace(FindOlderValue(node.Value.Message), node);
            }
        }
    }

    /// <summary>
    /// Returns how many unread broadcasts were removed in favour of a newer one with the same key since the last call, and resets the
    /// count.
    /// </summary>
    public int TakeSkipped()
    {
        int skipped = _skipped;
        _skipped = 0;
        return skipped;
    }

    private LinkedListNode<Entry>? FindOlderValue(UserMessage message)
    {
        if (message.BroadcastKey is not BroadcastKey key || _lastValues?.GetValueOrDefault(key.Series) is not { } last)
        {
            return null;
        }

        return last.Value.Message.BroadcastKey?.Order < key.Order ? last : null;
    }

    private void Replace(LinkedListNode<Entry>? older, LinkedListNode<Entry> newer)
    {
        if (older is not null)
        {
            Remove(older);
            newer.Value = newer.Value with { FirstPlace = older.Value.FirstPlace };
            _skipped++;
        }

        if (_lastValues is not null && newer.Value.Message.BroadcastKey is { } key)
        {
            _lastValues[key.Series] = newer;
        }
    }

    private void Remove(LinkedListNode<Entry> node)
    {
        _entries.Remove(node);
        _bytes -= node.Value.Message.Payload.Length;
    }

    /// <summary>An unread message, with its time of arrival and its sequence numbers.</summary>
    /// <param name="Message">The message.</param>
    /// <param name="Arrived">When it arrived.</param>
    /// <param name="Place">Its sequence number in the inbox.</param>
    /// <param name="FirstPlace">The sequence number of the earliest message with its key that it has replaced, or else its own.</param>
    private readonly record struct Entry(UserMessage Message, TimeSpan Arrived, long Place, long FirstPlace);
}
