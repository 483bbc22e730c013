using System.Collections.Concurrent;
using Gossip.Caching.Distributed.Store;
using Gossip.Messaging;
using Microsoft.Extensions.Caching.Distributed;
using ListedEntry = System.Collections.Generic.KeyValuePair<string, Microsoft.Extensions.Caching.Distributed.DistributedCacheEntryOptions>;

namespace Gossip.Caching.Distributed.Migration;

/// <summary>Copies all entries between the store and memory, and clears the place that they have left. Each step can be repeated.</summary>
/// <param name="store">The store.</param>
/// <param name="memory">The cache of instances without a store.</param>
/// <param name="mark">Says that the store is out of date.</param>
/// <param name="list">Lists the entries of the store, if the application has said how.</param>
/// <param name="context">The settings and the log.</param>
internal sealed class Backfill(
    IDistributedCache store,
    GossipDistributedCache memory,
    StaleMark mark,
    StoreListing? list,
    CacheContext context)
{
    private const int MostCalls = 32;

    /// <summary>Far less than a record takes in memory. It only bounds the list of those that wait to be copied.</summary>
    private const int LeastBytesOfRecord = 64;
    private const string TrialKey = "gossip-trial";
    private const string Option = StoreListing.Option;

    /// <summary>Why the store cannot be left; <see langword="null"/> if it can.</summary>
    public string? Obstacle => list is not null ? null
        : $"An instance has no store, and those that have one cannot list its entries. Set {Option} on them "
            + "(see \"Leaving Redis, and returning\" in the manual), or give the store to all instances.";

    public bool IsMemoryEmpty => memory.Map.Count == 0;

    /// <summary>Unlike <see cref="IsMemoryEmpty"/>, this ignores entries that have expired and wait for the sweep.</summary>
    public bool HasLiveEntries => memory.Map.Keys.Any();

    public bool IsMemoryBehind => memory.Map.IsBehind;

    /// <summary>Returns whether memory has live entries that neither this instance nor one of these linked ones has written.</summary>
    public bool HasEntriesOfOthersThan(IReadOnlySet<string> members) => memory.Map.Keys.Any(key => !memory.Map.IsFromSelfOr(key, members));

    public Task WaitUntilLoadedAsync(CancellationToken cancellationToken) => memory.Map.WaitUntilLoadedAsync(cancellationToken);

    public Task<bool> IsStoreStaleAsync(CancellationToken cancellationToken) => mark.IsSetAsync(cancellationToken);

    public Task MarkStoreAsStaleAsync(CancellationToken cancellationToken) => mark.SetAsync(cancellationToken);

    /// <exception cref="InvalidOperationException">The store may have keys of others, or cannot be listed.</exception>
    public void ThrowUnlessClearable()
    {
        if (!context.Settings.OwnsStore || list is null)
        {
            throw new MoveRefusedException(
                "They stay in memory, because the store still has the entries from when this application left it, and logouts would be undone. Give the application a "
                + $"fresh prefix or table. Or, if all keys there are its own, set {CacheOptionsSetup.Section}:{nameof(GossipDistributedCacheOptions.OwnsStore)} to true and "
                + $"set {Option}, which clears them. If a release without Gossip has been using the store since, stop the instances with Gossip instead, and delete the "
                + $"store's key '{mark.Key}'.");
        }
    }

    /// <summary>Throws unless the store takes writes. One that is full or read-only still answers reads.</summary>
    public async Task TryWritingAsync(CancellationToken cancellationToken)
    {
        await store.SetAsync(TrialKey, [1], new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(1) }, cancellationToken).ConfigureAwait(false);
        await store.RemoveAsync(TrialKey, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>
    /// Copies the records of removed tags last. A full cache evicts a record together with the values that were written before it, and a
    /// value that outlived its record would be valid again.
    /// </summary>
    /// <param name="check">Throws unless this instance is still the one that moves the entries.</param>
    /// <param name="cancellationToken">Ends the step.</param>
    /// <exception cref="InvalidOperationException">The entries cannot be listed or read, or do not fit.</exception>
    public async Task CopyToMemoryAsync(Action check, CancellationToken cancellationToken)
    {
        await ClearMemoryAsync(check, cancellationToken).ConfigureAwait(false);
        (long evicted, int count, int expired) = (memory.Map.Statistics.Evicted, 0, 0);
        DateTimeOffset longAgo = context.Time.GetUtcNow() - TimeSpan.FromMinutes(1);
        ConcurrentQueue<ListedEntry> records = [];
        long recordBytes = 0;
        await ForEachListedAsync(CheckRoom, CopyOrDeferAsync, cancellationToken).ConfigureAwait(false);
        await ForEachAsync(records.ToAsyncEnumerable(), CheckRoom, CopyAsync, cancellationToken).ConfigureAwait(false);
        CheckRoom();
        context.Log.Moved(count, "the memory of the instances");
        if (expired > 0)
        {
            context.Log.ListedAsExpired(expired);
        }

        Task CopyOrDeferAsync(ListedEntry entry, CancellationToken token)
        {
            if (!entry.Key.StartsWith(StoredKeys.RemovedTag, StringComparison.Ordinal))
            {
                return CopyAsync(entry, token);
            }

            records.Enqueue(entry);
            Interlocked.Add(ref recordBytes, LeastBytesOfRecord);
            return Task.CompletedTask;
        }

        async Task CopyAsync(ListedEntry entry, CancellationToken token)
        {
            if (await store.GetAsync(entry.Key, token).ConfigureAwait(false) is { } value)
            {
                check();
                await memory.SetAsync(entry.Key, value, entry.Value, token).ConfigureAwait(false);
                Interlocked.Increment(ref entry.Value.AbsoluteExpiration < longAgo ? ref expired : ref count);
            }
        }

        void CheckRoom()
        {
            check();
            if (memory.Map.Statistics.Evicted != evicted || Volatile.Read(ref recordBytes) > context.Settings.MaximumMemory)
            {
                throw new MoveRefusedException($"They do not fit. Raise {CacheOptionsSetup.Section}:{nameof(GossipDistributedCacheOptions.MaximumMemory)} on all instances.");
            }
        }
    }

    /// <summary>Marks the store as out of date until it is cleared. A listing does not show whose keys it has, so only the operator can allow that.</summary>
    /// <inheritdoc cref="CopyToMemoryAsync" path="/param"/>
    public async Task ClearStoreAsync(Action check, CancellationToken cancellationToken)
    {
        await mark.SetAsync(cancellationToken).ConfigureAwait(false);
        if (!context.Settings.OwnsStore)
        {
            context.Log.NotCleared(mark.Key);
            return;
        }

        await ForEachListedAsync(check, (entry, token) => store.RemoveAsync(entry.Key, token), cancellationToken).ConfigureAwait(false);
        await mark.RemoveAsync(cancellationToken).ConfigureAwait(false);
    }

    /// <inheritdoc cref="CopyToMemoryAsync" path="/param"/>
    public async Task CopyToStoreAsync(Action check, CancellationToken cancellationToken)
    {
        string[] keys = [.. memory.Map.Keys.Where(key => LargeValue.IdOfPart(key) is null)];
        int lost = 0;
        await Parallel.ForEachAsync(keys, Limits(cancellationToken), async (key, token) =>
            Interlocked.Add(ref lost, StoredKeys.Of(key) == key && await TryStoreAsync(key, check, token).ConfigureAwait(false) ? 0 : 1)).ConfigureAwait(false);
        context.Log.Moved(keys.Length - lost, "the store");
        if (lost > 0)
        {
            context.Log.LeftOut(lost);
        }
    }

    /// <summary>Repeats in the store the removals that memory has lately had.</summary>
    public Task RepeatRemovalsAsync(TimeSpan within, Action check, CancellationToken cancellationToken)
    {
        IEnumerable<string> keys = memory.Map.FindRemoved(within).Where(key => StoredKeys.Of(key) == key);
        return Parallel.ForEachAsync(keys, Limits(cancellationToken), async (key, token) =>
        {
            check();
            await store.RemoveAsync(key, token).ConfigureAwait(false);
        });
    }

    /// <inheritdoc cref="CopyToMemoryAsync" path="/param"/>
    public Task ClearMemoryAsync(Action check, CancellationToken cancellationToken) => Parallel.ForEachAsync(memory.Map.Keys, Limits(cancellationToken), async (key, token) =>
    {
        check();
        await memory.Map.RemoveAsync(key, token).ConfigureAwait(false);
    });

    private static ParallelOptions Limits(CancellationToken cancellationToken) => new() { MaxDegreeOfParallelism = MostCalls, CancellationToken = cancellationToken };

    /// <returns><see langword="false"/> if the store works, and refuses this entry.</returns>
    private async Task<bool> TryStoreAsync(string key, Action check, CancellationToken cancellationToken)
    {
        if (await memory.GetAsync(key, cancellationToken).ConfigureAwait(false) is not { } value || memory.Map.GetExpiry(key) is not MapExpiry expiry)
        {
            return true;
        }

        for (bool isLastTry = false; ; isLastTry = true)
        {
            check();
            try
            {
                await store.SetAsync(key, value, new() { AbsoluteExpirationRelativeToNow = expiry.After, SlidingExpiration = expiry.Sliding }, cancellationToken).ConfigureAwait(false);
                return true;
            }
            catch (Exception)
            {
                await TryWritingAsync(cancellationToken).ConfigureAwait(false);
                if (isLastTry)
                {
                    return false;
                }
            }
        }
    }

    /// <summary>Leaves out Gossip's own entries.</summary>
    private async Task ForEachListedAsync(
        Action check, Func<ListedEntry, CancellationToken, Task> action, CancellationToken cancellationToken)
    {
        bool hasEpoch = false;
        IAsyncEnumerable<ListedEntry> entries = list?.ReadAsync(cancellationToken) ?? throw new MoveRefusedException(Obstacle);
        await ForEachAsync(entries, check, TakeAsync, cancellationToken).ConfigureAwait(false);

        // The epoch is known to be in the store. A list without it has a wrong prefix or server, and would lose everything.
        if (!hasEpoch)
        {
            throw new MoveRefusedException(
                $"{Option} has not listed the key '{EpochTracker.Key}', which is in the store. "
                + "List every key, without the store's prefix.");
        }

        async Task TakeAsync(ListedEntry entry, CancellationToken token)
        {
            if (entry.Key == EpochTracker.Key)
            {
                hasEpoch = true;
            }
            else if (entry.Key != TrialKey && !entry.Key.StartsWith(StaleMark.Prefix, StringComparison.Ordinal))
            {
                await action(entry, token).ConfigureAwait(false);
            }
        }
    }

    /// <summary>An entry that fails does not stop the others, and leaves the step unfinished.</summary>
    private async Task ForEachAsync(
        IAsyncEnumerable<ListedEntry> entries,
        Action check,
        Func<ListedEntry, CancellationToken, Task> action,
        CancellationToken cancellationToken)
    {
        int failed = 0;
        Exception? first = null;
        await Parallel.ForEachAsync(entries, Limits(cancellationToken), async (entry, token) =>
        {
            check();
            try
            {
                await action(entry, token).ConfigureAwait(false);
            }
            catch (Exception exception)
            {
                await store.GetAsync(EpochTracker.Key, token).ConfigureAwait(false); // throws if the store has failed
                Interlocked.CompareExchange(ref first, exception, null);
                Interlocked.Increment(ref failed);
            }
        }).ConfigureAwait(false);
        if (first is not null)
        {
            throw new InvalidOperationException($"{failed} of the listed entries have failed, and are tried again. The first: {first.Message}", first);
        }
    }
}
