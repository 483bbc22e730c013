using Gossip.Messaging.Links;
using Gossip.Wire;

namespace Gossip.Messaging.Maps;

/// <summary>
/// This member's copy of one map. Holds the lock, and passes each call to the part whose job it is: <see cref="MapEntries"/>,
/// <see cref="MapComparison"/>, <see cref="MapLoading"/> or <see cref="MapClockRepair"/>.
/// </summary>
internal sealed class MapReplica
{
    private readonly Lock _gate = new();
    private readonly MapState _map;
    private readonly MapLinks _links;
    private readonly MapEntries _entries;
    private readonly MapLoading _loading;
    private readonly MapComparison _comparison;
    private readonly MapClockRepair _clocks;
    private bool _isClosed;

    public MapReplica(MapState map)
    {
        (_map, Scope) = (map, map.Options.Scope);
        _links = new MapLinks(map);
        _entries = new MapEntries(map, _links);
        _loading = new MapLoading(map, _links);
        _comparison = new MapComparison(map, _links, _entries, _loading);
        _clocks = new MapClockRepair(map, _entries);
    }

    public string Name => _map.Name;

    public MessageScope Scope { get; }

    public int Count => _map.Contents.Visible.Count;

    /// <summary>Whether the application has changed a shared entry.</summary>
    public bool HasWritten { get; private set; }

    /// <inheritdoc cref="MapLoading.IsLoaded"/>
    public bool IsLoaded { get => _loading.IsLoaded; set => _loading.IsLoaded = value; }

    /// <inheritdoc cref="MapLoading.IsBusy"/>
    public bool IsFetching => Locked(() => _loading.IsBusy);

    /// <summary>The hash of what a file keeps.</summary>
    public ulong Hash => Locked(() => _map.Contents.Shared.Hash);

    /// <summary>The number of keys that wait to be sent, and of remembered removals, for tests.</summary>
    internal (int Waiting, int Removals) Backlog => Locked(() => (_links.All.Sum(link => link.WaitingCount), _map.Contents.Shared.RemovalCount));

    /// <summary>What readers see of a key. Can be called from any thread, and does not wait.</summary>
    public MapEntry? Find(string key) => _map.Contents.Visible.GetValueOrDefault(key);

    /// <summary>Returns what readers see at one moment.</summary>
    public MapEntry[] Snapshot() => Locked(() => _map.Contents.Visible.Values.ToArray());

    /// <summary>Returns what a file keeps.</summary>
    public MapImage Save() => Locked(() => new MapImage(_map.History.Forgotten, _map.Contents.Shared.Hash, [.. _map.Contents.Shared.All]));

    /// <inheritdoc cref="IExchange.HasSentAll"/>
    public bool HasSentAll(Connection connection) => Locked(() => _links.Find(connection) is not { } link || (link.HasSentAll && !_loading.Holds(link)));

    /// <inheritdoc cref="MapEntries.Set"/>
    public void Set(string key, byte[] value, bool isOwned)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(Messenger));
            _entries.Set(key, value, isOwned);
            HasWritten |= !isOwned;
            _links.Pump();
        }
    }

    /// <param name="key">The key.</param>
    /// <param name="onlyOfOthers">Whether what this member has written stays.</param>
    /// <returns>Whether there was an entry to remove.</returns>
    public bool Remove(string key, bool onlyOfOthers = false)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(Messenger));
            bool wasOwned = !onlyOfOthers && _entries.RemoveOwn(key);
            bool wasShared = _entries.RemoveShared(key, keepsOwnWrite: onlyOfOthers);
            HasWritten |= wasShared;
            _links.Pump();
            return wasOwned || wasShared;
        }
    }

    public MapSubscription Subscribe()
    {
        var subscription = new MapSubscription();
        lock (_gate)
        {
            _map.Contents.Subscribe(subscription);
            if (_isClosed)
            {
                _map.Contents.Complete();
            }
        }

        return subscription;
    }

    public void Unsubscribe(MapSubscription subscription)
    {
        lock (_gate)
        {
            _map.Contents.Unsubscribe(subscription);
        }
    }

    /// <summary>Ends all watches. Further writes fail; what is there can still be read.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            _map.Contents.Complete();
        }
    }

    /// <summary>Takes over what a file has kept. Only before the first link.</summary>
    public void Load(MapImage image)
    {
        lock (_gate)
        {
            _map.History.Load(image, _map.Clock.Now);
            foreach (MapEntry entry in image.Entries.Where(entry => _map.Contents.HasRoomFor(entry, replaced: null)))
            {
                _map.Contents.PutShared(entry);
            }

            _clocks.FileWasRead();
        }
    }

    /// <summary>Asks a member for its copy. It does not answer if it has no map of this name.</summary>
    public void Ask(Connection connection)
    {
        lock (_gate)
        {
            _links.Send(connection, MapMessage.Ask);
        }
    }

    public void Lost(Connection connection)
    {
        lock (_gate)
        {
            if (_links.Find(connection) is { } link)
            {
                _links.Remove(link);
                _map.Contents.RemoveOwner(connection.Instance);
                _loading.End(link);

                // It may have failed in the middle of a write that only some have received.
                _comparison.AsksAll = true;
            }
        }
    }

    public void Receive(Connection connection, MapMessage message, ref MapReader reader)
    {
        lock (_gate)
        {
            switch (message)
            {
                case MapMessage.Ask or MapMessage.Same or MapMessage.Complete or MapMessage.Buckets or MapMessage.Fetch:
                    _comparison.Receive(connection, message, ref reader);
                    break;
                case MapMessage.Piece:
                    ReceivePiece(Require(connection), ref reader);
                    break;
                case MapMessage.Handled:
                    Require(connection).Acknowledge(reader.ReadInt32(), hasAccepted: reader.ReadByte() != 0);
                    break;
                case MapMessage.Want:
                    _comparison.Differences.SendWanted(Require(connection), ref reader);
                    break;
                case MapMessage.WantOwned:
                    _links.OfferOwned(Require(connection));
                    break;
                default:
                    throw new WireException($"A message about a map has the unknown type {(byte)message}.");
            }

            _links.Pump();
        }
    }

    /// <summary>Compares this copy with the next member's, and forgets old removals. Called every few seconds.</summary>
    public void Maintain()
    {
        lock (_gate)
        {
            _clocks.Repair(hasWitness: _links.All.Length > 0);
            _loading.Maintain();
            _comparison.AskNext();
            _links.Pump();
        }
    }

    private void ReceivePiece(MapLink link, ref MapReader piece)
    {
        var batch = new MapReader(link.Assemble(ref piece, out int length));
        bool hasAccepted = true;
        switch (batch.IsAtEnd ? (MapBatch?)null : (MapBatch)batch.ReadByte())
        {
            case MapBatch.Entries:
                hasAccepted = _entries.Accept(link, ref batch);
                break;
            case MapBatch.Stamps:
                _comparison.Differences.AnswerStamps(link, ref batch);
                break;
            case not null:
                throw new WireException("A batch of a map has an unknown type.");
        }

        link.Confirm(length, hasAccepted);
        _loading.Heard(link);
        if (!hasAccepted)
        {
            _loading.End(link);
        }
    }

    private MapLink Require(Connection connection) =>
        _links.Find(connection) ?? throw new WireException("A member sent a part of a map before it compared its copy.");

    private T Locked<T>(Func<T> read)
    {
        lock (_gate)
        {
            return read();
        }
    }
}
