using System.Threading.Channels;

namespace Gossip.Messaging.Entries;

/// <summary>
/// The unread changes of one watcher of a map, at most one for each key. So the memory of a watcher that never reads is limited by the number of
/// entries. Merging drops intermediate states, but never the last one.
/// </summary>
/// <param name="hasExpired">Tells an entry that readers no longer see, although the map has not dropped it yet.</param>
internal sealed class MapSubscription(Predicate<MapEntry> hasExpired)
{
    private readonly Lock _gate = new();
    private readonly LinkedList<(string Key, MapEntry? Entry)> _unread = new();
    private readonly Dictionary<string, LinkedListNode<(string Key, MapEntry? Entry)>> _unreadByKey = new(StringComparer.Ordinal);

    /// <summary>What the watcher has read and still believes.</summary>
    private readonly Dictionary<string, MapEntry> _told = new(StringComparer.Ordinal);
    private readonly Channel<bool> _signal = Channel.CreateBounded<bool>(new BoundedChannelOptions(1) { SingleReader = true });

    /// <param name="key">The key that changed.</param>
    /// <param name="entry">What readers see now, or <see langword="null"/> if there is no entry.</param>
    public void Offer(string key, MapEntry? entry)
    {
        lock (_gate)
        {
            bool waits = _unreadByKey.TryGetValue(key, out LinkedListNode<(string Key, MapEntry? Entry)>? node);
            if (SaysTheSame(_told.GetValueOrDefault(key), entry))
            {
                if (waits)
                {
                    _unreadByKey.Remove(key);
                    _unread.Remove(node!);
                }

                return;
            }

            if (waits)
            {
                node!.Value = (key, entry);
                return;
            }

            _unreadByKey.Add(key, _unread.AddLast((key, entry)));
        }

        _signal.Writer.TryWrite(true);
    }

    public void Complete() => _signal.Writer.TryComplete();

    /// <summary>Waits until there may be unread changes.</summary>
    /// <returns><see langword="false"/> when no more changes will come.</returns>
    public async ValueTask<bool> WaitAsync(CancellationToken cancellationToken) =>
        await _signal.Reader.WaitToReadAsync(cancellationToken) && _signal.Reader.TryRead(out _);

    /// <summary>Takes the oldest unread change. An entry that has expired comes as a removal.</summary>
    /// <returns><see langword="false"/> when all changes have been read.</returns>
    public bool TryTake(out string key, out MapEntry? entry)
    {
        lock (_gate)
        {
            (key, entry) = _unread.First?.Value ?? ("", null);
            if (_unread.Count == 0)
            {
                return false;
            }

            _unread.RemoveFirst();
            _unreadByKey.Remove(key);
            if (entry is null || hasExpired(entry))
            {
                entry = null;
                _told.Remove(key);
            }
            else
            {
                _told[key] = entry;
            }

            return true;
        }
    }

    /// <summary>Whether a reader could not tell the two apart: an owned entry that went and came back, or one that was written again unchanged.</summary>
    private static bool SaysTheSame(MapEntry? told, MapEntry? now) =>
        ReferenceEquals(told, now) || (told is not null && now is not null && told.Value.AsSpan().SequenceEqual(now.Value));
}
