using System.Collections;
using Gossip.Messaging.Links;
using Gossip.Messaging.Quorums;
using Gossip.Scheduling;

namespace Gossip.Messaging.Sharding;

/// <summary>
/// The rules by which members share the shards of one group. The member that holds a shard hands it to the one that should have it, once the
/// application has stopped working on it. A shard that no member holds is taken after a pause. Guarded by the lock of <see cref="ShardExchange"/>.
/// </summary>
/// <param name="name">The name of the group.</param>
/// <param name="count">The number of shards.</param>
/// <param name="self">The name of this node.</param>
/// <param name="connections">The members that are linked now.</param>
/// <param name="time">The clock.</param>
/// <param name="pause">How long a shard that no member holds is left alone.</param>
internal sealed class ShardGroup(string name, int count, string self, IReadOnlyCollection<Connection> connections, TimeProvider time, TimeSpan pause)
{
    private readonly ShardMember _self = new(self, count, connection: null);
    private readonly List<ShardMember> _others = [];
    private readonly Rendezvous _rendezvous = new(name, count);

    /// <summary>The timestamps from which shards that no member holds can be taken.</summary>
    private readonly long[] _freeAt = new long[count];

    /// <summary>The peers that had shards, or were due to, when their links ended, if that is the reason for the pause.</summary>
    private readonly Peer?[] _lostWith = new Peer?[count];

    /// <summary>The shards that the application was told to begin, and not yet to stop.</summary>
    private readonly BitArray _begun = new(count);

    /// <summary>The shard that the application is stopping, or -1.</summary>
    private int _stopping = -1;
    private bool _isWatched;

    /// <summary>Whether the application watches, and the node has not left.</summary>
    private bool _isAvailable;
    private bool _isCurrent = true;

    public string Name => name;

    public int Count => count;

    public required ShardOptions Options { get; init; }

    /// <summary>The members of which most are needed, if that is so.</summary>
    public Quorum? Quorum { get; init; }

    /// <summary>Whether the application watches, and has not cancelled that.</summary>
    public bool IsWanted { get; private set; }

    /// <summary>Set when there may be a change for the application.</summary>
    public Signal Changed { get; } = new();

    /// <summary>The shards that the application works on.</summary>
    public int[] Begun => [.. Enumerable.Range(0, count).Where(shard => _begun[shard])];

    /// <summary>What this node says about its part.</summary>
    public byte[] Describe(params int[] handed) => new ShardMessage(name, count, _self.TakesPart, _self.Held, handed).Write();

    /// <summary>Returns the member that holds a shard, as far as this node knows.</summary>
    public ShardMember? HolderOf(int shard) =>
        DueTo(shard) is { } due && due.Held[shard] ? due
        : _self.Held[shard] ? _self
        : _others.Find(member => member.Held[shard]);

    public bool IsInScope(ShardMember member) => Options.Scope == MessageScope.Cluster || member.Connection!.Peer.IsIn(Options.Scope);

    /// <summary>Whether another member shares this work.</summary>
    public bool Includes(ShardMember member) => member.Count == count && IsInScope(member);

    /// <summary>Adds another member, which has the same number of shards.</summary>
    public void Add(ShardMember member)
    {
        _others.Add(member);
        if (member.TakesPart)
        {
            _rendezvous.Add(member);
        }

        Settle(hasNews: false);
        Changed.Set();
    }

    /// <summary>Removes a member that may still work on its shards for a while.</summary>
    public void Remove(ShardMember member)
    {
        Reserve(shard => member.Held[shard] || DueTo(shard) == member, member.Connection?.Peer);
        _others.Remove(member);
        _rendezvous.Remove(member);
        Settle(hasNews: false);
        Changed.Set();
    }

    /// <summary>Ends the pause for the shards of a peer whose process has ended.</summary>
    public void Release(Peer peer)
    {
        for (int shard = 0; shard < count; shard++)
        {
            _freeAt[shard] = _lostWith[shard] == peer ? long.MinValue : _freeAt[shard];
        }

        Changed.Set();
    }

    /// <summary>
    /// Follows the verdict of the <see cref="Quorum"/>. The others take over no sooner than a pause after they have lost this node, so a short doubt need
    /// not interrupt its work.
    /// </summary>
    public void Follow()
    {
        Verdict? verdict = Quorum?.Verdict;
        Quorum?.Report.Update(_isAvailable ? verdict!.BehindReason : null, verdict!.Awake);
        bool takesPart = _isAvailable && !(verdict?.BehindFor > pause.Ticks * 4 / 5);
        if (takesPart == _self.TakesPart && _isCurrent == (verdict?.BehindReason is null))
        {
            return;
        }

        _isCurrent = verdict?.BehindReason is null;
        if (takesPart != _self.TakesPart)
        {
            Reserve(_ => takesPart);
            SetPart(_self, takesPart);
            Settle(hasNews: true);
        }

        Changed.Set();
    }

    /// <summary>Takes in what another member says.</summary>
    public void Hear(ShardMember member, in ShardMessage message)
    {
        BitArray held = message.Held;
        Reserve(shard => member.Held[shard] && !held[shard]);
        member.Held = held;
        if (member.TakesPart != message.TakesPart)
        {
            SetPart(member, message.TakesPart);
        }

        foreach (int shard in message.Handed)
        {
            _self.Held[shard] = true;
        }

        Settle(hasNews: message.Handed.Length > 0);
        Changed.Set();
    }

    /// <summary>This node takes part from now on.</summary>
    /// <exception cref="InvalidOperationException">It already does, or has not stopped all its work.</exception>
    public void Join(bool hasLeft)
    {
        if (_isWatched)
        {
            throw new InvalidOperationException($"The shards of '{name}' are already being watched on this node.");
        }

        _isWatched = IsWanted = true;
        _isAvailable = !hasLeft;
        Quorum?.Open();
        Quorum?.Start();
        Follow();
    }

    /// <summary>The application cancels its watch.</summary>
    public void Leave()
    {
        Retire();
        IsWanted = false;
        Changed.Set();
    }

    /// <summary>This node takes no more shards. Those that it has are handed over once the application has stopped working on them.</summary>
    public void Retire()
    {
        _isAvailable = false;
        Follow();
    }

    /// <summary>The application asks for no more changes. If it has not stopped all its work, the others wait before they take it over.</summary>
    public void Abandon()
    {
        Leave();
        _isWatched = false;
        _stopping = -1;
        _begun.SetAll(false);
        if (_self.Held.HasAnySet())
        {
            _self.Held.SetAll(false);
            Settle(hasNews: true);
        }
    }

    /// <summary>Returns the next change for the application. By asking for it, the application says that it is done with the previous one.</summary>
    /// <param name="timer">Set to the time when there may be another change, if there is none now.</param>
    public ShardChange? Next(DeadlineTimer timer)
    {
        if (_stopping >= 0)
        {
            _stopping = -1;
            Settle(hasNews: false);
        }

        for (int shard = 0; shard < count; shard++)
        {
            if (_begun[shard] && DueTo(shard) != _self)
            {
                _begun[shard] = false;
                _stopping = shard;
                return new ShardChange(shard, IsMine: false);
            }
        }

        if (!_isCurrent)
        {
            return null;
        }

        TakeFree(timer);
        for (int shard = 0; shard < count; shard++)
        {
            if (_self.Held[shard] && !_begun[shard] && !IsHeldByAnother(shard))
            {
                _begun[shard] = true;
                return new ShardChange(shard, IsMine: true);
            }
        }

        return null;
    }

    /// <summary>Takes the shards that should be this node's and that no member has held for the pause.</summary>
    private void TakeFree(DeadlineTimer timer)
    {
        long now = time.GetTimestamp(), next = long.MaxValue;
        bool hasTaken = false;
        for (int shard = 0; shard < count; shard++)
        {
            if (DueTo(shard) != _self || _self.Held[shard] || IsHeldByAnother(shard))
            {
                continue;
            }

            if (_freeAt[shard] <= now)
            {
                _self.Held[shard] = hasTaken = true;
            }
            else
            {
                next = Math.Min(next, _freeAt[shard]);
            }
        }

        if (hasTaken)
        {
            Settle(hasNews: true);
        }

        if (next < long.MaxValue)
        {
            timer.Set(next);
        }
    }

    /// <summary>Returns the member that should have a shard. Of several that hold a sticky one after a partition, the first by name keeps it.</summary>
    private ShardMember? DueTo(int shard) => Options.IsSticky ? KeeperOf(shard) ?? _rendezvous[shard] : _rendezvous[shard];

    private ShardMember? KeeperOf(int shard) =>
        _others.Append(_self).Where(member => member.TakesPart && member.Held[shard]).MinBy(member => member.Name, StringComparer.Ordinal);

    private bool IsHeldByAnother(int shard) => _others.Exists(member => member.Held[shard]);

    private void SetPart(ShardMember member, bool takesPart)
    {
        member.TakesPart = takesPart;
        if (takesPart)
        {
            _rendezvous.Add(member);
        }
        else
        {
            _rendezvous.Remove(member);
        }
    }

    /// <summary>Leaves shards alone for the pause, because a member may still work on them, or is about to begin.</summary>
    private void Reserve(Func<int, bool> condition, Peer? lostWith = null)
    {
        long freeAt = time.After(time.GetTimestamp(), pause);
        for (int shard = 0; shard < count; shard++)
        {
            (_freeAt[shard], _lostWith[shard]) = condition(shard) ? (freeAt, lostWith) : (_freeAt[shard], _lostWith[shard]);
        }
    }

    /// <summary>Hands over the shards that should be another member's and that the application does not work on.</summary>
    /// <param name="hasNews">Whether to tell the other members how things stand even if nothing is handed over.</param>
    private void Settle(bool hasNews)
    {
        int[] handed =
        [
            .. Enumerable.Range(0, count).Where(shard => _self.Held[shard] && !_begun[shard] && shard != _stopping && DueTo(shard) != _self),
        ];
        if (handed.Length == 0 && !hasNews)
        {
            return;
        }

        foreach (int shard in handed)
        {
            _self.Held[shard] = false;
            _freeAt[shard] = time.After(time.GetTimestamp(), pause);
        }

        byte[]? toAll = null;
        foreach (Connection connection in connections)
        {
            int[] toOne = [.. handed.Where(shard => DueTo(shard)?.Connection == connection)];
            connection.Send(ExchangeKind.Shards, toOne.Length > 0 ? Describe(toOne) : toAll ??= Describe());
        }
    }
}
