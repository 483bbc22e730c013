using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Maps;

/// <summary>
/// The entries that one linked member is still to be sent. It holds keys, not versions: each key is sent once, with what it means when its
/// turn comes.
/// </summary>
internal sealed class WaitingKeys(MapState map)
{
    /// <summary>More waiting keys than this, besides entries and removals, are only possible if the member takes nothing for a long time.</summary>
    private const int MaximumForgottenKeys = 200_000;

    /// <summary>Queues that have grown beyond this many items give their memory back when they are empty.</summary>
    private const int KeptCapacity = 4096;

    private readonly MapContents _contents = map.Contents;
    private readonly Queue<(string Key, MapOffer Kind, long Offer)> _keys = new();
    private readonly HashSet<(string Key, MapOffer Kind)> _isWaiting = [];

    /// <summary>The removals and lapses of waiting keys that the map has forgotten.</summary>
    private readonly Dictionary<string, MapEntry> _forgotten = new(StringComparer.Ordinal);

    /// <summary>The buckets of which the member has nothing. Their keys are queued when no others wait.</summary>
    private readonly Queue<int> _missing = new();

    /// <summary>Whether the member fell so far behind that the keys were dropped.</summary>
    public bool IsOverrun { get; private set; }

    /// <summary>The number of keys and buckets.</summary>
    public int Count => _keys.Count + _missing.Count;

    /// <summary>Whether each key that was offered has gone into a batch. Buckets may still wait.</summary>
    public bool HasTakenAllOffers => _keys.Count == 0 && !IsOverrun;

    /// <summary>The <see cref="MapContents.Offers"/> up to which all keys have gone into a batch.</summary>
    public long TakenOffers
    {
        get
        {
            if (IsOverrun)
            {
                return 0;
            }

            return _keys.TryPeek(out (string Key, MapOffer Kind, long Offer) next) ? next.Offer - 1 : _contents.Offers;
        }
    }

    /// <summary>Queues a key, unless it waits already.</summary>
    public void Add(string key, MapOffer kind)
    {
        if (IsOverrun || !_isWaiting.Add((key, kind)))
        {
            return;
        }

        _keys.Enqueue((key, kind, _contents.Offers));
        if (_keys.Count > (2 * _contents.Count) + _contents.Shared.RemovalCount + MaximumForgottenKeys)
        {
            IsOverrun = true;
            _keys.Clear();
            _isWaiting.Clear();
            _forgotten.Clear();
        }
    }

    /// <summary>The map forgets a removal or a lapse.</summary>
    public void KeepUntilSent(MapEntry removal)
    {
        if (_isWaiting.Contains((removal.Key, MapOffer.Shared)))
        {
            _forgotten[removal.Key] = removal;
        }
    }

    /// <summary>Queues all entries of a bucket.</summary>
    public void AddBucket(int bucket)
    {
        if (_contents.Shared.Hashes[bucket] != 0 && !_missing.Contains(bucket))
        {
            _missing.Enqueue(bucket);
        }
    }

    public void ForgetBuckets() => _missing.Clear();

    /// <summary>Takes as many entries as fit into the batch, in a form that the member of the link understands.</summary>
    public void Fill(MapWriter batch, MapLink link)
    {
        WriteEntries(batch, link);
        if (Count == 0 && _keys.Capacity > KeptCapacity)
        {
            _keys.TrimExcess();
            _isWaiting.TrimExcess();
            _forgotten.TrimExcess();
        }
    }

    private void WriteEntries(MapWriter batch, MapLink link)
    {
        long age = -1;
        while (TryPeek(out string key, out MapOffer kind))
        {
            MapEntry? entry = kind == MapOffer.Owned
                ? _contents.FindOwned(map.Self, key) ?? new MapEntry(key, new Stamp(0, map.Self), value: null)
                : _contents.Shared.Find(key, MapEntry.HashKey(key)) ?? _forgotten.GetValueOrDefault(key);
            if (link.Mistakes(entry))
            {
                // A removal with the stamp just before it replaces the same versions, and loses against it if the member passes it on.
                entry = new MapEntry(key, entry!.Stamp with { Writer = entry.Stamp.Writer - 1 }, value: null);
            }

            if (batch.Length > 0 && batch.Length + (entry?.Value?.Length ?? 0) + MapEntry.MaximumKeyLength > SendWindow.PieceLength)
            {
                return;
            }

            _keys.Dequeue();
            _isWaiting.Remove((key, kind));
            if (kind == MapOffer.Shared && _forgotten.Count > 0)
            {
                _forgotten.Remove(key);
            }

            if (entry is not null && link.Understands(entry) && (kind != MapOffer.Renewal || entry is ExpiringEntry { IsRemoval: false }))
            {
                if (batch.Length == 0)
                {
                    batch.Write((byte)MapBatch.Entries);
                    age = map.Clock.Age;
                }

                batch.Write(entry, kind, age, now: age);
            }
        }
    }

    private bool TryPeek(out string key, out MapOffer kind)
    {
        while (_keys.Count == 0 && _missing.TryDequeue(out int bucket))
        {
            foreach (MapEntry entry in _contents.Shared.Bucket(bucket))
            {
                Add(entry.Key, MapOffer.Shared);
            }
        }

        bool hasNext = _keys.TryPeek(out (string Key, MapOffer Kind, long Offer) next);
        (key, kind) = (next.Key, next.Kind);
        return hasNext;
    }
}
