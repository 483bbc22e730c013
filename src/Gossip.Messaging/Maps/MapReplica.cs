using Gossip.Messaging.Links;
using Gossip.Wire;

namespace Gossip.Messaging.Maps;

/// <summary>
/// This member's copy of one map, and its conversation with the linked members that have a map of the same name. Writes go straight to all of them.
/// Copies are compared when a link begins, and now and then afterwards: a writer may have failed before it told all members.
/// </summary>
internal sealed class MapReplica
{
    /// <summary>How long a member that had no room for an entry leaves out comparisons, which would send the entry again. In ticks.</summary>
    private const long FullPause = TimeSpan.TicksPerMinute;

    /// <summary>How long after its creation a map may still wait for the first answers of other members. In ticks.</summary>
    private const long Youth = 5 * TimeSpan.TicksPerSecond;

    /// <summary>How long a machine may take to set its clock after it has started. In ticks.</summary>
    private const long TimeToSetClock = 5 * TimeSpan.TicksPerMinute;

    private readonly long _created;
    private readonly Lock _gate = new();
    private readonly ulong _self;
    private readonly MapClock _clock;
    private readonly MapDiagnostics _diagnostics;
    private readonly ReplicatedMapOptions _options;
    private readonly MapContents _contents;
    private readonly MapHistory _history;
    private readonly MapComparison _comparison;

    /// <summary>Replaced, never changed: a link can end while something is sent to all.</summary>
    private MapLink[] _links = [];

    /// <summary>The member of the first comparison, and the <see cref="MapClock.Age"/> until which the others wait for it at most.</summary>
    private (MapLink Link, long Until)? _source;

    /// <summary>Whether this copy has not yet been compared with one that has entries.</summary>
    private bool _isNew = true;

    /// <summary>The <see cref="MapClock.Age"/> until which a file that is ahead of the clock is believed, and not the clock.</summary>
    private long _trustsFileUntil;
    private long _fullUntil;
    private int _nextLink;
    private bool _askAll;
    private bool _hasWritten;
    private bool _isClosed;

    public MapReplica(string name, ulong self, MapClock clock, MapDiagnostics diagnostics, ReplicatedMapOptions options)
    {
        Name = name;
        _self = self;
        _clock = clock;
        _created = clock.Own;
        _diagnostics = diagnostics;
        _options = options;
        _contents = new MapContents(options);
        _history = new MapHistory(options, clock.Now);
        _comparison = new MapComparison(name, _contents.Shared, diagnostics, entry => RemoveShared(entry, new Stamp(entry.Stamp.Time + 1, _self)));
    }

    public string Name { get; }

    /// <summary>What readers see of a key. Can be called from any thread, and does not wait.</summary>
    public MapEntry? Find(string key) => _contents.Visible.GetValueOrDefault(key);

    public int Count => _contents.Visible.Count;

    /// <summary>Whether this map was written so soon after its creation that other members may not be told of changes yet.</summary>
    public bool HasEarlyWrites => _hasWritten && _clock.Own - _created < Youth;

    /// <summary>Whether a linked member has not handled all changes yet.</summary>
    public bool IsSending
    {
        get
        {
            lock (_gate)
            {
                return _links.Any(link => !link.IsDone);
            }
        }
    }

    /// <summary>Returns what readers see at one moment.</summary>
    public MapEntry[] Snapshot()
    {
        lock (_gate)
        {
            return [.. _contents.Visible.Values];
        }
    }

    /// <exception cref="InvalidOperationException">The map is full.</exception>
    public void Set(string key, byte[] value, bool isOwned)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(Messenger));
            MapEntry? shared = _contents.Shared.Find(key, MapEntry.HashKey(key));
            long latest = Math.Max(shared?.Stamp.Time ?? 0, Find(key)?.Stamp.Time ?? 0);
            var entry = new MapEntry(key, Stamp.After(latest, _clock.Now, _self), value);
            if (!_contents.HasRoomFor(entry, isOwned ? _contents.FindOwned(_self, key) : shared))
            {
                throw new InvalidOperationException(
                    $"The map '{Name}' is full: it holds at most {_options.MaximumEntries:N0} entries and {_options.MaximumBytes:N0} bytes (ReplicatedMapOptions).");
            }

            Put(entry, isOwned);
            if (!isOwned)
            {
                RemoveOwn(key);
            }

            Offer(key, isOwned);
            Pump();
        }
    }

    /// <returns>Whether there was an entry to remove.</returns>
    public bool Remove(string key)
    {
        lock (_gate)
        {
            ObjectDisposedException.ThrowIf(_isClosed, typeof(Messenger));
            bool wasOwned = RemoveOwn(key);
            bool wasShared = _contents.Shared.Find(key, MapEntry.HashKey(key)) is { IsRemoval: false } shared
                && RemoveShared(shared, Stamp.After(shared.Stamp.Time, _clock.Now, _self));
            Pump();
            return wasOwned || wasShared;
        }
    }

    public MapSubscription Subscribe()
    {
        var subscription = new MapSubscription();
        lock (_gate)
        {
            _contents.Subscribe(subscription);
            if (_isClosed)
            {
                _contents.Complete();
            }
        }

        return subscription;
    }

    public void Unsubscribe(MapSubscription subscription)
    {
        lock (_gate)
        {
            _contents.Unsubscribe(subscription);
        }
    }

    /// <summary>Ends all watches. Further writes fail; what is there can still be read.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            _contents.Complete();
        }
    }

    /// <summary>Asks a member for its copy. It does not answer if it has no map of this name.</summary>
    public void Ask(Peer peer)
    {
        lock (_gate)
        {
            Send(peer, MapMessage.Ask);
        }
    }

    public void Lost(Peer peer)
    {
        lock (_gate)
        {
            if (Find(peer) is not { } link)
            {
                return;
            }

            _links = [.. _links.Where(other => other != link)];
            _contents.RemoveOwner(peer.Instance);
            _history.Part(link);

            // It may have failed in the middle of a write that only some have received.
            _askAll = true;
            if (_source?.Link == link)
            {
                EndFetch();
            }
        }
    }

    public void Receive(Peer peer, MapMessage message, ref MapReader reader)
    {
        lock (_gate)
        {
            switch (message)
            {
                case MapMessage.Ask or MapMessage.Same or MapMessage.Complete or MapMessage.Buckets or MapMessage.Fetch:
                    Compare(peer, message, ref reader);
                    break;
                case MapMessage.Piece:
                    MapLink link = Require(peer);
                    ReadOnlySpan<byte> batch = link.Assemble(ref reader, out int length);
                    bool hasAccepted = batch.IsEmpty || Accept(link, new MapReader(batch));
                    MapWriter handled = MapWriter.Start(MapMessage.Handled, Name);
                    handled.Write(length);
                    handled.Write((byte)(hasAccepted ? 1 : 0));
                    peer.Send(ExchangeKind.Maps, handled.Written);
                    break;
                case MapMessage.Handled:
                    Require(peer).Acknowledge(reader.ReadInt32(), hasAccepted: reader.ReadByte() != 0);
                    break;
                case MapMessage.Want:
                    _comparison.SendWanted(Require(peer), ref reader);
                    break;
                case MapMessage.WantOwned:
                    OfferOwned(Require(peer));
                    break;
                default:
                    throw new WireException($"A message about a map has the unknown type {(byte)message}.");
            }

            Pump();
        }
    }

    /// <summary>Compares this copy with the next member's, and forgets old removals. Called every few seconds.</summary>
    public void Maintain()
    {
        lock (_gate)
        {
            long now = _clock.Now;
            if (_links.Length > 0 && _contents.LatestTime > now + MapClock.MaximumLead && _clock.Age >= _trustsFileUntil)
            {
                TakeBack(now);
            }

            _history.Correct(now);
            if (_clock.Age >= _source?.Until)
            {
                EndFetch();
            }
            else
            {
                AskNext();
            }

            Pump();
        }
    }

    /// <summary>Returns what a file keeps.</summary>
    public MapImage Save()
    {
        lock (_gate)
        {
            return new MapImage(_history.Forgotten, _contents.Shared.Hash, [.. _contents.Shared.All]);
        }
    }

    /// <summary>The hash of what a file keeps.</summary>
    public ulong Hash
    {
        get
        {
            lock (_gate)
            {
                return _contents.Shared.Hash;
            }
        }
    }

    /// <summary>Takes over what a file has kept. Only before the first link.</summary>
    public void Load(MapImage image)
    {
        lock (_gate)
        {
            _history.Load(image, _clock.Now);
            foreach (MapEntry entry in image.Entries.Where(entry => _contents.HasRoomFor(entry, replaced: null)))
            {
                _contents.PutShared(entry);
            }

            _trustsFileUntil = _contents.LatestTime > _clock.Now + MapClock.MaximumLead ? _clock.Age + TimeToSetClock : 0;
        }
    }

    /// <summary>The number of keys that wait to be sent, and of remembered removals, for tests.</summary>
    internal (int Waiting, int Removals) Backlog
    {
        get
        {
            lock (_gate)
            {
                return (_links.Sum(link => link.WaitingCount), _contents.Shared.RemovalCount);
            }
        }
    }

    private MapLink? Find(Peer peer) => Array.Find(_links, link => link.Peer == peer);

    private MapLink Require(Peer peer) => Find(peer) ?? throw new WireException("A member sent a part of a map before it compared its copy.");

    private void Offer(string key, bool isOwned)
    {
        _hasWritten |= !isOwned;
        foreach (MapLink link in _links)
        {
            link.Offer(key, isOwned);
        }
    }

    /// <summary>Sends what may be sent now. Ends every operation.</summary>
    private void Pump()
    {
        _history.Forget(_contents.Shared, _links, _clock.Now);
        foreach (MapLink link in _links)
        {
            if (link.Pump())
            {
                Send(link.Peer, MapMessage.Complete);
            }
        }
    }

    private bool RemoveOwn(string key)
    {
        bool wasOwned = _contents.RemoveOwned(_self, key);
        if (wasOwned)
        {
            Offer(key, isOwned: true);
        }

        return wasOwned;
    }

    private bool RemoveShared(MapEntry entry, Stamp stamp)
    {
        Put(new MapEntry(entry.Key, stamp, value: null), isOwned: false);
        Offer(entry.Key, isOwned: false);
        return true;
    }

    private void Send(Peer peer, MapMessage message)
    {
        bool hasBuckets = message is MapMessage.Buckets or MapMessage.Fetch;
        MapWriter writer = MapWriter.Start(message, Name, hasBuckets ? 9000 : 256);
        new MapSummary(_clock.Own, _history.Forgotten, _contents.Shared.Hash, _contents.HashOwnedBy(_self)).Write(writer);
        if (hasBuckets)
        {
            foreach (ulong hash in _contents.Shared.Hashes)
            {
                writer.Write(hash);
            }
        }

        peer.Send(ExchangeKind.Maps, writer.Written);
    }

    /// <summary>Handles the messages that begin with a summary.</summary>
    private void Compare(Peer peer, MapMessage message, ref MapReader reader)
    {
        bool isNewLink = Find(peer) is null;
        MapLink link = Find(peer) ?? Join(peer);
        link.Summary = MapSummary.Read(ref reader);
        _clock.Heard(peer.Instance, link.Summary.Clock);
        bool isSame = link.Summary.Hash == _contents.Shared.Hash;
        if (isSame)
        {
            link.Told = _contents.Shared.LastChange;
            _isNew &= link.Summary.Hash == 0;
        }

        if (isSame || message == MapMessage.Complete)
        {
            _history.RecordHeard(link, _clock.Now);
        }

        // It asks when it has sent everything, so something was dropped here.
        if (message == MapMessage.Ask && !isNewLink && _clock.Now >= _fullUntil && link.Summary.OwnedHash != _contents.HashOwnedBy(peer.Instance))
        {
            peer.Send(ExchangeKind.Maps, MapWriter.Start(MapMessage.WantOwned, Name).Written);
        }

        if (message != MapMessage.Fetch && FetchFromOneMember(link, message, isNewLink && !isSame))
        {
            return;
        }

        switch (message)
        {
            case MapMessage.Ask when isSame:
                Send(peer, MapMessage.Same);
                break;
            case MapMessage.Ask when isNewLink || (link.IsIdle && _clock.Now >= _fullUntil):
            case MapMessage.Same when isNewLink && !isSame: // written between question and answer, when the member was not told yet
                Send(peer, MapMessage.Buckets);
                break;
            case MapMessage.Buckets or MapMessage.Fetch:
                _comparison.SendDifferences(link, ref reader);
                break;
        }
    }

    /// <summary>A new copy compares with one member first, and lets the others wait. Otherwise each would send it all entries.</summary>
    /// <returns>Whether this rule has handled the message.</returns>
    private bool FetchFromOneMember(MapLink link, MapMessage message, bool mayBeSource)
    {
        if (_source is null)
        {
            if (!_isNew || !mayBeSource)
            {
                return false;
            }

            (_source, _isNew) = ((link, _clock.Age + Youth), false);
            Send(link.Peer, MapMessage.Fetch);
        }
        else if (message == MapMessage.Ask)
        {
            Send(link.Peer, MapMessage.Same);
        }
        else if (message == MapMessage.Complete && _source.Value.Link == link)
        {
            EndFetch();
        }

        return true;
    }

    private void EndFetch()
    {
        (_source, _askAll) = (null, true);
        AskNext();
    }

    /// <summary>Begins a comparison with the next member, or with all.</summary>
    private void AskNext()
    {
        MapLink[] links = _links;
        if (_clock.Now >= _fullUntil && links.Length > 0)
        {
            _nextLink = (_nextLink + 1) % links.Length;
            foreach (MapLink link in (_askAll ? links : [links[_nextLink]]).Where(link => link.IsIdle))
            {
                Send(link.Peer, MapMessage.Ask);
            }

            _askAll = false;
        }
    }

    /// <summary>From now on the member is told every change.</summary>
    private MapLink Join(Peer peer)
    {
        var link = new MapLink(peer, Name, _contents, _self);
        _history.Meet(link);
        OfferOwned(link);
        if (HasEarlyWrites)
        {
            // The comparison would find them too, but a short job may have ended by then.
            foreach (MapEntry entry in _contents.Shared.All.Where(entry => entry.Stamp.Writer == _self))
            {
                link.Offer(entry.Key, isOwned: false);
            }
        }

        _links = [.. _links, link];
        return link;
    }

    private void OfferOwned(MapLink link)
    {
        foreach (MapEntry entry in _contents.OwnedBy(_self))
        {
            link.Offer(entry.Key, isOwned: true);
        }
    }

    /// <returns><see langword="false"/> if an entry was dropped.</returns>
    private bool Accept(MapLink link, MapReader batch)
    {
        switch ((MapBatch)batch.ReadByte())
        {
            case MapBatch.Entries:
                bool hasAccepted = true;
                while (!batch.IsAtEnd)
                {
                    if (Accept(link, batch.ReadEntry(out bool isOwned), isOwned) is { } refusal)
                    {
                        hasAccepted = false;
                        _diagnostics.EntryRefused(Name, link.Peer.Member.Name, refusal);
                    }
                }

                return hasAccepted;
            case MapBatch.Stamps:
                _comparison.AnswerStamps(link, ref batch);
                return true;
            default:
                throw new WireException("A batch of a map has an unknown type.");
        }
    }

    private MapRefusal? Accept(MapLink link, MapEntry entry, bool isOwned)
    {
        ulong owner = link.Peer.Instance;
        if (isOwned && entry.Stamp.Writer != owner)
        {
            throw new WireException("A member sent an entry of a map that belongs to another member.");
        }

        if (isOwned && entry.IsRemoval)
        {
            _contents.RemoveOwned(owner, entry.Key);
            return null;
        }

        MapEntry? present = isOwned ? _contents.FindOwned(owner, entry.Key) : _contents.Shared.Find(entry.Key, entry.KeyHash);
        if (!isOwned && !IsNews(entry, present))
        {
            return null;
        }

        if (entry.Stamp.Time > _clock.Now + MapClock.MaximumLead)
        {
            return MapRefusal.TooFarAhead;
        }

        if (!_contents.HasRoomFor(entry, present))
        {
            _fullUntil = _clock.Now + FullPause;
            return MapRefusal.Full;
        }

        Put(entry, isOwned);
        return null;
    }

    private void Put(MapEntry entry, bool isOwned)
    {
        entry.Arrival = _clock.Age;
        if (isOwned)
        {
            _contents.PutOwned(entry);
        }
        else
        {
            _contents.PutShared(entry);
        }
    }

    private bool IsNews(MapEntry entry, MapEntry? present) =>
        present is null ? !_history.HasForgotten(entry) : entry.Stamp.CompareTo(present.Stamp) > 0;

    /// <summary>
    /// This member's clock was far ahead, as it has learned from the others, which refuse what it wrote and accepted. Those entries count as
    /// written when they came here. With a later time, they would replace what others have written since. For the same reason,
    /// entries from the file lose against any other version.
    /// </summary>
    private void TakeBack(long now)
    {
        long start = now - _clock.Age;
        TakeBack(_contents.Shared.All, isOwned: false);
        TakeBack(_contents.OwnedBy(_self), isOwned: true);
        _contents.FindLatestTime();

        void TakeBack(IEnumerable<MapEntry> entries, bool isOwned)
        {
            foreach (MapEntry entry in entries.Where(entry => entry.Stamp.Time > now + MapClock.MaximumLead).ToArray())
            {
                long written = entry.Arrival is { } arrival ? Math.Max(0, start + arrival) : 0;
                Put(new MapEntry(entry.Key, new Stamp(written, _self), entry.Value), isOwned);
                Offer(entry.Key, isOwned);
            }
        }
    }
}
