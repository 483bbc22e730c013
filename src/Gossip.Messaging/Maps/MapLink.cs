using Gossip.Messaging.Entries;
using Gossip.Messaging.Links;
using Gossip.Wire;

namespace Gossip.Messaging.Maps;

/// <summary>
/// What one linked member still has to be told about a map. It holds keys, not versions: each key is sent once, with what it means when its turn comes.
/// At most <see cref="Window"/> bytes are on their way, so a large map does not hold up others and a slow member costs little memory. For one thread at a
/// time.
/// </summary>
internal sealed class MapLink(Connection connection, MapState map)
{
    /// <summary>In bytes. Longer batches are sent in pieces of this length.</summary>
    public const int PieceLength = 256 << 10;

    /// <summary>In bytes: a full second of a link with 10 Mbit/s, or 1 ms of data at 10 Gbit/s.</summary>
    public const int Window = 1 << 20;

    /// <summary>In bytes. A batch is either this long at most, or has a single item: an entry, or the stamps of one bucket.</summary>
    private const int MaximumBatchLength = MapEntry.MaximumValueLength + PieceLength;

    /// <summary>The bytes of a stamp in <see cref="MapBatch.Stamps"/>.</summary>
    public const int StampLength = 20;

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

    /// <summary>For each batch on its way: the bytes up to its end, and <see cref="Sent"/> after it.</summary>
    private readonly Queue<(long End, long Offer)> _unconfirmed = new();
    private readonly MapWriter _batch = new();
    private readonly LinkDelay _delay = new();
    private readonly MapWriter _received = new();
    private ReadOnlyMemory<byte> _rest;
    private long _sent;
    private long _handled;
    private long _batchOffers;
    private long _offersSent;
    private long _offersDelivered;

    /// <summary>The bytes up to the end of the last batch about slices. The next waits for it, so that leases get their turn.</summary>
    private long _slicesEnd;

    /// <summary>
    /// A comparison has two rounds: stamps and entries go out, then the entries that the member asks for in return. A round is over when everything that
    /// was sent up to a mark has been handled. The hashes of slices take one more round before those.
    /// </summary>
    private int _rounds;
    private long _mark = -1;

    /// <summary>The last change before the comparison. What has come from other members since is not part of it.</summary>
    private long _compared;
    private bool _isOverrun;

    /// <summary>Whether the received batch has been handled.</summary>
    private bool _isBatchTaken;

    public Connection Connection { get; } = connection;

    /// <summary>What the <see cref="MapConsistency"/> keeps for this link, if anything.</summary>
    public object? Notes { get; set; }

    /// <summary>Whether the member has said that it reads a <see cref="MapMessage.Coverage"/> and <see cref="BucketSlices"/>.</summary>
    public bool KnowsCoverage { get; set; }

    public BucketDescriptions Descriptions => field ??= new BucketDescriptions(_contents.Shared, this);

    /// <summary>The last summary that the member sent.</summary>
    public MapSummary Summary { get; set; }

    public ClockBeforeLink ClockBefore { get; } = new(map);

    /// <summary>The <see cref="MapEntry.Change"/> up to which the member has confirmed everything that this one had.</summary>
    public long Told { get; set; }

    /// <summary>Turns an age of the member into one of this member.</summary>
    public Func<long, long> ToOwnAge => field ??= sent => _delay.ToOwnAge(sent, map.Clock.Age);

    /// <summary>The <see cref="MapContents.Offers"/> up to which all that was offered here has been sent.</summary>
    public long Sent => _keys.Count == 0 && _rest.IsEmpty && !_isOverrun ? _contents.Offers : _offersSent;

    /// <summary>The same for what the member has handled.</summary>
    public long Delivered => _handled == _sent ? Sent : _offersDelivered;

    /// <summary>Whether everything has been sent.</summary>
    public bool IsIdle => _keys.Count == 0 && _missing.Count == 0 && Descriptions.Count == 0 && _rest.IsEmpty;

    /// <summary>Whether everything has been sent, and no comparison can bring up more.</summary>
    public bool HasSentAll => IsIdle && _rounds == 0;

    /// <summary>The number of keys and buckets that wait to be sent.</summary>
    public int WaitingCount => _keys.Count + _missing.Count + Descriptions.Count;

    /// <summary>Returns whether the member can be sent a version. The first release knows no expiry.</summary>
    public bool Understands(MapEntry entry) => entry is not ExpiringEntry || Connection.Abilities.HasFlag(Abilities.Expiry);

    /// <summary>Returns whether the member would take a marked version for an ordinary one. Marks came with leases.</summary>
    public bool Mistakes(MapEntry? entry) => entry is ExpiringEntry { IsMarked: true } && !Connection.Abilities.HasFlag(Abilities.Leases);

    public void Send(ReadOnlyMemory<byte> message) => map.Send(Connection, message);

    /// <summary>Sends the current version of an entry when its turn comes.</summary>
    public void Offer(string key, MapOffer kind)
    {
        if (_isOverrun || !_isWaiting.Add((key, kind)))
        {
            return;
        }

        _keys.Enqueue((key, kind, _contents.Offers));
        if (_keys.Count > (2 * _contents.Count) + _contents.Shared.RemovalCount + MaximumForgottenKeys)
        {
            _isOverrun = true;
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

    /// <summary>Drops the buckets that an earlier comparison has not sent yet.</summary>
    public void ForgetBuckets()
    {
        Descriptions.Clear();
        _missing.Clear();
    }

    /// <summary>Sends all entries of a bucket.</summary>
    public void OfferBucket(int bucket)
    {
        if (_contents.Shared.Hashes[bucket] != 0 && !_missing.Contains(bucket))
        {
            _missing.Enqueue(bucket);
        }
    }

    /// <summary>Begins a comparison, after what differs has been offered or described.</summary>
    public void StartRounds()
    {
        _compared = _contents.Shared.LastChange;
        _rounds = Descriptions.HasLarge ? 3 : 2;
        _mark = -1;
    }

    /// <summary>Sends as much as may be on its way.</summary>
    /// <param name="flushes">Whether the caller flushes the connection.</param>
    /// <returns>Whether a comparison has ended: the member has everything that this one had at its start.</returns>
    public bool Pump(bool flushes)
    {
        while (!IsIdle && _sent - _handled < Window && (!_rest.IsEmpty || Fill()))
        {
            int length = Math.Min(_rest.Length, PieceLength);
            MapWriter piece = MapWriter.Start(MapMessage.Piece, map.Name, length + (3 * map.Name.Length) + 6);
            piece.Write((byte)(length < _rest.Length ? 1 : 0));
            piece.Write(_rest.Span[..length]);
            _rest = _rest[length..];
            _sent += length;
            if (flushes)
            {
                Connection.Queue(map.Kind, piece.Written);
            }
            else
            {
                Send(piece.Written);
            }

            if (_rest.IsEmpty)
            {
                _offersSent = Math.Max(_offersSent, _batchOffers);
                _unconfirmed.Enqueue((_sent, _offersSent));
            }
        }

        return EndRounds();
    }

    /// <summary>Takes note that the member has handled this many bytes. A comparison in which it drops an entry confirms nothing.</summary>
    public void Acknowledge(int length, bool hasAccepted)
    {
        if (_isOverrun)
        {
            throw new WireException("The member did not keep up with the changes of a map.");
        }

        if (length < 0 || length > _sent - _handled)
        {
            throw new WireException("More of a map was acknowledged than was sent.");
        }

        _handled += length;
        while (_unconfirmed.TryPeek(out (long End, long Offer) batch) && batch.End <= _handled)
        {
            _offersDelivered = _unconfirmed.Dequeue().Offer;
        }

        _rounds = hasAccepted ? _rounds : 0;
    }

    /// <summary>Adds a piece to the batch that is being received.</summary>
    /// <returns>The batch if it is complete, otherwise nothing. Valid until the next piece.</returns>
    public ReadOnlySpan<byte> Assemble(ref MapReader piece, out int length)
    {
        bool hasMore = piece.ReadByte() != 0;
        length = piece.Rest.Length;
        if (_isBatchTaken)
        {
            _received.Clear();
            _isBatchTaken = false;
        }

        if (!hasMore && _received.Length == 0)
        {
            return piece.Rest;
        }

        if (_received.Length + length > MaximumBatchLength)
        {
            throw new WireException("A batch of a map is too long.");
        }

        _received.Write(piece.Rest);
        _isBatchTaken = !hasMore;
        return hasMore ? [] : _received.Written.Span;
    }

    /// <summary>Tells the member that a piece has been handled.</summary>
    public void Confirm(int length, bool hasAccepted)
    {
        MapWriter handled = MapWriter.Start(MapMessage.Handled, map.Name, (3 * map.Name.Length) + 10);
        handled.Write(length);
        handled.Write((byte)(hasAccepted ? 1 : 0));
        Connection.Reply(map.Kind, handled.Written);
    }

    private bool EndRounds()
    {
        while (_rounds > 0)
        {
            if (_mark < 0 && IsIdle)
            {
                _mark = _sent;
            }

            if (_mark < 0 || _handled < _mark)
            {
                return false;
            }

            _mark = -1;
            if (--_rounds == 0)
            {
                Told = Math.Max(Told, _compared);
                return true;
            }
        }

        return false;
    }

    /// <summary>Makes the next batch.</summary>
    /// <returns><see langword="false"/> if there is nothing to send.</returns>
    private bool Fill()
    {
        MapWriter batch = _batch;
        batch.Clear();
        FillEntries(batch);
        _batchOffers = _isOverrun ? 0 : _keys.TryPeek(out (string Key, MapOffer Kind, long Offer) next) ? next.Offer - 1 : _contents.Offers;
        if (_keys.Count == 0 && _missing.Count == 0 && _keys.Capacity > KeptCapacity)
        {
            _keys.TrimExcess();
            _isWaiting.TrimExcess();
            _forgotten.TrimExcess();
        }

        if (batch.Length == 0 && Descriptions.Count > 0 && _handled >= _slicesEnd)
        {
            bool areSlices = Descriptions.AreSlicesNext;
            Descriptions.Fill(batch);
            _slicesEnd = areSlices ? _sent + batch.Length : 0;
        }

        _rest = batch.Written;
        return batch.Length > 0;
    }

    private void FillEntries(MapWriter batch)
    {
        long age = -1;
        while (TryPeek(out string key, out MapOffer kind))
        {
            MapEntry? entry = kind == MapOffer.Owned
                ? _contents.FindOwned(map.Self, key) ?? new MapEntry(key, new Stamp(0, map.Self), value: null)
                : _contents.Shared.Find(key, MapEntry.HashKey(key)) ?? _forgotten.GetValueOrDefault(key);
            if (Mistakes(entry))
            {
                // A removal with the stamp just before it replaces the same versions, and loses against it if the member passes it on.
                entry = new MapEntry(key, entry!.Stamp with { Writer = entry.Stamp.Writer - 1 }, value: null);
            }

            if (batch.Length > 0 && batch.Length + (entry?.Value?.Length ?? 0) + MapEntry.MaximumKeyLength > PieceLength)
            {
                return;
            }

            _keys.Dequeue();
            _isWaiting.Remove((key, kind));
            if (kind == MapOffer.Shared && _forgotten.Count > 0)
            {
                _forgotten.Remove(key);
            }

            if (entry is not null && Understands(entry) && (kind != MapOffer.Renewal || entry is ExpiringEntry { IsRemoval: false }))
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
                Offer(entry.Key, MapOffer.Shared);
            }
        }

        bool hasNext = _keys.TryPeek(out (string Key, MapOffer Kind, long Offer) next);
        (key, kind) = (next.Key, next.Kind);
        return hasNext;
    }
}
