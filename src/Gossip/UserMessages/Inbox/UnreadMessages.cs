using Gossip.Wire;

namespace Gossip.UserMessages.Inbox;

/// <summary>A number of messages, and the bytes of their payloads.</summary>
internal readonly record struct MessageLoad(int Count, long Bytes);

/// <summary>The messages in the inbox, in the order of their arrival and within its limits. Its owner locks it.</summary>
internal sealed class UnreadMessages(int maximumCount, long maximumBytes)
{
    /// <summary>About what a message takes besides its payload, in bytes: its objects, its address and its place in the list.</summary>
    public const int Overhead = 256;

    private readonly LinkedList<Entry> _entries = [];

    /// <summary>The last value of each key, from <see cref="SkipOlderValues"/> until all messages are taken.</summary>
    private Dictionary<ulong, LinkedListNode<Entry>>? _lastValues;
    private long _bytes;
    private long _lastPlace;
    private long _takenPlace;
    private int _skipped;

    public int Count => _entries.Count;

    public TimeSpan? OldestArrival => _entries.First?.Value.Arrived;

    /// <summary>Whether a message fits after some others. The longest message fits into the smallest inbox, despite its overhead.</summary>
    public bool Fits(int length, MessageLoad others = default)
    {
        long count = (long)Count + others.Count;
        long bytes = _bytes + others.Bytes;
        bool isFull = count >= maximumCount || bytes + (count * Overhead) >= maximumBytes;
        return !isFull && bytes + length <= maximumBytes;
    }

    /// <summary>Adds a message, if it fits. While older values are skipped, it can use the room of the one that it replaces.</summary>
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

    /// <summary>Removes the values of keys that have a newer one, now and until all messages are taken.</summary>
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

    /// <summary>Returns how many values were skipped since the last call.</summary>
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

    /// <param name="Message">The message.</param>
    /// <param name="Arrived">When it arrived.</param>
    /// <param name="Place">Rises with each message.</param>
    /// <param name="FirstPlace">The place of the first value that it stands for.</param>
    private readonly record struct Entry(UserMessage Message, TimeSpan Arrived, long Place, long FirstPlace);
}
