using Gossip.Caching.Notices;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;

namespace Gossip.Caching.Hybrid;

/// <summary>
/// Guards the loads whose factory takes a <c>HybridCacheEntryContext</c>. They came with version 11, so a class that also runs with version 10 cannot
/// override them. The base class splits each into a read that stores nothing and a call of <see cref="HybridCache.SetAsync"/>. That call belongs to
/// the load: it is not a change, and must not store a value that any instance has invalidated meanwhile.
/// </summary>
/// <param name="cache">The framework's cache.</param>
/// <param name="local">Where it keeps its local entries, under their keys.</param>
/// <param name="invalidations">The changes of all instances.</param>
/// <param name="writes">The writes to the second level, if there is one.</param>
internal sealed class SplitLoads(HybridCache cache, IMemoryCache local, Invalidations invalidations, LoadWrites? writes)
{
    private const HybridCacheEntryFlags NoWrites = HybridCacheEntryFlags.DisableLocalCacheWrite | HybridCacheEntryFlags.DisableDistributedCacheWrite;

    /// <summary>The base class makes both calls in one async method. So the value reaches the second call, and not the application.</summary>
    private readonly AsyncLocal<Load?> _current = new();

    /// <summary>The load that the caller is in the middle of, if the caller is the base class.</summary>
    public Load? Current => _current.Value;

    /// <summary>Returns whether a read is the first half of a load. Only the base class can pass a state of one of its private types.</summary>
    public static bool IsFirstHalf<TState>(HybridCacheEntryOptions? options) =>
        (options?.Flags & NoWrites) == NoWrites && typeof(TState).DeclaringType == typeof(HybridCache);

    /// <summary>Remembers a load for its second half. Call it after the read has started, so that the factory does not inherit it.</summary>
    public void Remember(Load load) => _current.Value = load;

    /// <summary>Runs the second half of a load.</summary>
    public async ValueTask StoreAsync<T>(Load load, T value, HybridCacheEntryOptions? options, CancellationToken cancellationToken)
    {
        if (IsOutdated(load))
        {
            return;
        }

        writes?.Expect(load.Key, () => IsOutdated(load));
        await cache.SetAsync(load.Key, value, options, load.Tags, cancellationToken).ConfigureAwait(false);
        if (load.Key is not null && invalidations.AnySince(load.Began, load.Key, load.Tags))
        {
            local.Remove(load.Key);
        }
    }

    private bool IsOutdated(Load load) => load.Key is not null && invalidations.AnyChangeSince(load.Began, load.Key, load.Tags);

    /// <summary>A load between its halves.</summary>
    /// <param name="Key">The key of the entry.</param>
    /// <param name="Tags">The tags of the entry.</param>
    /// <param name="Began">The number of invalidations before the load.</param>
    internal sealed record Load(string Key, IEnumerable<string>? Tags, long Began);
}
