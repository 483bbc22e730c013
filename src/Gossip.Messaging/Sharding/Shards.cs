using System.IO.Hashing;
using System.Runtime.CompilerServices;
using System.Text;
using Gossip.Messaging.Sharding;
using Gossip.Scheduling;

namespace Gossip.Messaging;

/// <summary>
/// A group of numbered shards of work that members share. They are spread by a hash over the members that watch the group: with 100
/// shards for each member, the shares are within about 15 % of the mean, and with ten, one is usually twice another. When members come and
/// go, as few shards as possible move. Members that do not watch can look up the holder of a shard.
/// </summary>
/// <remarks>
/// Two members rarely work on a shard at the same time, but it happens: when the network is divided, each side works on all shards, unless
/// <see cref="ShardOptions.NeedsMajority"/> is set. Work that must be done once needs fencing in the database that it writes to.
/// </remarks>
public sealed class Shards
{
    /// <summary>The maximum number of shards in a group.</summary>
    internal const int MaximumCount = 4096;

    private readonly ShardGroup _group;
    private readonly Lock _gate;
    private readonly Func<Member> _self;
    private readonly TimeProvider _time;
    private readonly Func<CancellationToken, ValueTask> _linked;
    private readonly CancellationToken _stopping;

    internal Shards(ShardGroup group, Lock gate, Func<Member> self, TimeProvider time, Func<CancellationToken, ValueTask> linked, CancellationToken stopping)
    {
        _group = group;
        _gate = gate;
        _self = self;
        _time = time;
        _linked = linked;
        _stopping = stopping;
    }

    /// <inheritdoc cref="ActorHost.Boundary"/>
    internal CallerBoundary Boundary { get; init; }

    /// <summary>The name of the group.</summary>
    public string Name => _group.Name;

    /// <summary>The number of shards, from 1 to 4,096. All members have to use the same number.</summary>
    public int Count => _group.Count;

    /// <summary>The numbers of the shards that this node works on now, in ascending order. Empty unless it watches.</summary>
    public IReadOnlyList<int> Held
    {
        get
        {
            lock (_gate)
            {
                return _group.Begun;
            }
        }
    }

    /// <summary>Returns the shard that a key belongs to. It depends on the key and on <see cref="Count"/> only, in every process and version.</summary>
    /// <param name="key">The key, such as the number of an order.</param>
    /// <returns>The number of the shard, from 0 to <see cref="Count"/> - 1.</returns>
    public int ShardOf(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return (int)(XxHash3.HashToUInt64(Encoding.UTF8.GetBytes(key)) % (ulong)Count);
    }

    /// <summary>Returns the member that holds a shard, as far as this node knows.</summary>
    /// <param name="shard">The number of the shard, from 0 to <see cref="Count"/> - 1.</param>
    /// <returns>The member, which can be this node, or <see langword="null"/> while no linked member holds the shard.</returns>
    /// <exception cref="ArgumentOutOfRangeException">There is no shard with this number.</exception>
    public Member? HolderOf(int shard)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(shard);
        ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual(shard, Count);
        ShardMember? holder;
        lock (_gate)
        {
            holder = _group.HolderOf(shard);
        }

        return holder is null ? null : holder.Connection?.Member ?? _self();
    }

    /// <summary>Returns the member that holds the shard of a key, as far as this node knows.</summary>
    /// <param name="key">The key.</param>
    /// <returns>The member, which can be this node, or <see langword="null"/> while no linked member holds the shard.</returns>
    public Member? HolderOf(string key) => HolderOf(ShardOf(key));

    /// <summary>
    /// Takes part in the work, and returns each shard that this node has to begin or to stop working on. To ask for the next change means that the
    /// previous one is done: after a shard to stop, the next member begins with it only then. A node that leaves the cluster stops all its shards.
    /// </summary>
    /// <param name="cancellationToken">
    /// Stops taking part. The watch then returns each shard that this node still works on, to be stopped, and ends without an exception.
    /// </param>
    /// <returns>
    /// The changes, until the token is cancelled or the messenger is disposed. If the caller leaves the loop earlier, other members begin with its
    /// shards after a pause.
    /// </returns>
    /// <exception cref="InvalidOperationException">The group is already being watched on this node.</exception>
    public IAsyncEnumerable<ShardChange> WatchAsync(CancellationToken cancellationToken = default) =>
        Boundary.Stream(ReadChangesAsync(cancellationToken));

    private async IAsyncEnumerable<ShardChange> ReadChangesAsync([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        try
        {
            await _linked(cancellationToken);
        }
        catch (OperationCanceledException)
        {
            yield break; // there is nothing to stop yet
        }

        lock (_gate)
        {
            _group.Join(hasLeft: _self().State == MemberState.Left);
        }

        try
        {
            using CancellationTokenRegistration leaving = cancellationToken.UnsafeRegister(static shards => ((Shards)shards!).Leave(), this);
            using CancellationTokenRegistration stopping = _stopping.UnsafeRegister(static shards => ((Shards)shards!).Leave(), this);
            using var timer = new DeadlineTimer(_time, _group.Changed.Set);
            for (bool isLast = false; !isLast;)
            {
                isLast = !_group.IsWanted;
                while (Next(timer) is { } change)
                {
                    yield return change;
                }

                if (!isLast)
                {
                    await _group.Changed.WaitAsync(CancellationToken.None);
                }
            }
        }
        finally
        {
            lock (_gate)
            {
                _group.Abandon();
            }
        }
    }

    private ShardChange? Next(DeadlineTimer timer)
    {
        lock (_gate)
        {
            return _group.Next(timer);
        }
    }

    private void Leave()
    {
        lock (_gate)
        {
            _group.Leave();
        }
    }
}
