using System.Buffers;
using Gossip.Diagnostics;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Distributed;

/// <summary>
/// Measures the writes of a cache, and gives each call that waits a span. Without a listener, it only passes the calls on.
/// </summary>
/// <param name="cache">The cache.</param>
/// <param name="findWait">Returns what a write, or else a read, would wait for now.</param>
/// <param name="writes">The histogram.</param>
internal sealed class ObservedCache(IBufferDistributedCache cache, Func<bool, CacheWait?> findWait, WriteMetrics writes)
    : IUnwrappedCache
{
    private bool ObservesWrites => writes.AreOn || CacheSpans.AreOn;

    public byte[]? Get(string key) => WaitOfRead() is { } wait ? Get(key, wait) : cache.Get(key);

    public bool TryGet(string key, IBufferWriter<byte> destination) =>
        WaitOfRead() is { } wait ? TryGet(key, destination, wait) : cache.TryGet(key, destination);

    public Task<byte[]?> GetAsync(string key, CancellationToken token = default)
    {
        CacheWait? wait = WaitOfRead();
        Task<byte[]?> reading = cache.GetAsync(key, token);
        return wait is null || reading.IsCompleted ? reading : FollowAsync(wait, new ValueTask<byte[]?>(reading)).AsTask();
    }

    public ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default)
    {
        CacheWait? wait = WaitOfRead();
        ValueTask<bool> reading = cache.TryGetAsync(key, destination, token);
        return wait is null || reading.IsCompleted ? reading : FollowAsync(wait, reading);
    }

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) =>
        Write(isSet: true, (key, value, options), static (cache, call) => cache.Set(call.key, call.value, call.options));

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
        Write(isSet: true, (key, value, options), static (cache, call) => cache.Set(call.key, call.value, call.options));

    public void Remove(string key) => Write(isSet: false, key, static (cache, key) => cache.Remove(key));

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        ObservesWrites
            ? FollowWriteAsync(Begin(isSet: true), new ValueTask(cache.SetAsync(key, value, options, token))).AsTask()
            : cache.SetAsync(key, value, options, token);

    public ValueTask SetAsync(
        string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token = default) => ObservesWrites
        ? FollowWriteAsync(Begin(isSet: true), cache.SetAsync(key, value, options, token))
        : cache.SetAsync(key, value, options, token);

    public Task RemoveAsync(string key, CancellationToken token = default) => ObservesWrites
        ? FollowWriteAsync(Begin(isSet: false), new ValueTask(cache.RemoveAsync(key, token))).AsTask()
        : cache.RemoveAsync(key, token);

    public void Refresh(string key) => cache.Refresh(key);

    public Task RefreshAsync(string key, CancellationToken token = default) => cache.RefreshAsync(key, token);

    private static ValueTask<T> FollowAsync<T>(CacheWait? wait, ValueTask<T> reading) =>
        CacheSpans.FollowAsync(CacheSpans.Get, wait, () => reading);

    private static T Read<T>(CacheWait wait, Func<T> read)
    {
        using GuardedActivity span = CacheSpans.Start(CacheSpans.Get, wait);
        try
        {
            return read();
        }
        catch (Exception exception)
        {
            CacheSpans.Fail(span, exception);
            throw;
        }
    }

    private CacheWait? WaitOfRead() => CacheSpans.AreOn ? findWait(false) : null;

    private byte[]? Get(string key, CacheWait wait) => Read(wait, () => cache.Get(key));

    private bool TryGet(string key, IBufferWriter<byte> destination, CacheWait wait) => Read(wait, () => cache.TryGet(key, destination));

    private StartedWrite Begin(bool isSet) => new(isSet, writes.Now, CacheSpans.AreOn ? findWait(true) : null);

    /// <summary>It does not go through the asynchronous write, whose continuation would need a second thread of the pool.</summary>
    private void Write<TCall>(bool isSet, TCall call, Action<IBufferDistributedCache, TCall> write)
    {
        if (!ObservesWrites)
        {
            write(cache, call);
            return;
        }

        StartedWrite started = Begin(isSet);
        using GuardedActivity span = CacheSpans.Start(started.Name, started.Wait);
        try
        {
            write(cache, call);
        }
        catch (Exception exception)
        {
            Fail(started, span, exception);
            throw;
        }

        writes.Record(isSet, started.Began, failure: null);
    }

    private async ValueTask FollowWriteAsync(StartedWrite started, ValueTask writing)
    {
        using GuardedActivity span = writing.IsCompleted ? default : CacheSpans.Start(started.Name, started.Wait);
        try
        {
            await writing.ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            Fail(started, span, exception);
            throw;
        }

        writes.Record(started.IsSet, started.Began, failure: null);
    }

    private void Fail(StartedWrite started, GuardedActivity span, Exception exception)
    {
        CacheSpans.Fail(span, exception);
        writes.Record(started.IsSet, started.Began, exception);
    }

    private readonly record struct StartedWrite(bool IsSet, long Began, CacheWait? Wait)
    {
        public string Name => IsSet ? CacheSpans.Set : CacheSpans.Remove;
    }
}
