using System.Buffers;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Distributed.Migration;

/// <summary>
/// The cache of an instance that has a store. While other instances have none, the entries are in memory alone, as theirs are. Each call
/// asks for the place of the entries before and afterwards, and is made again if a move has overtaken it.
/// </summary>
internal sealed class CacheWithStore(IDistributedCache front, IDistributedCache memory, EntryLocator locator) : IBufferDistributedCache
{
    public byte[]? Get(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        Location before = locator.LocateRead();
        while (true)
        {
            byte[]? value = CacheOf(before.IsMemory).Get(key);
            Location after = locator.LocateRead();
            if (after == before)
            {
                return value;
            }

            before = after;
        }
    }

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default)
    {
        Check(key, token);
        Location before = await locator.LocateReadAsync(token).ConfigureAwait(false);
        while (true)
        {
            byte[]? value = await CacheOf(before.IsMemory).GetAsync(key, token).ConfigureAwait(false);
            Location after = await locator.LocateReadAsync(token).ConfigureAwait(false);
            if (after == before)
            {
                return value;
            }

            before = after;
        }
    }

    public bool TryGet(string key, IBufferWriter<byte> destination) => CopyTo(destination, Get(key));

    public async ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default) =>
        CopyTo(destination, await GetAsync(key, token).ConfigureAwait(false));

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => Blocking.Run(() => SetAsync(key, value, options));

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) => Set(key, value.ToArray(), options);

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        ArgumentNullException.ThrowIfNull(options);
        return WriteAsync(key, cache => cache.SetAsync(key, value, options, token), token);
    }

    public ValueTask SetAsync(
        string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        new(SetAsync(key, value.ToArray(), options, token));

    /// <summary>A refresh in the wrong place does no harm, and the session middleware makes one in almost every request.</summary>
    public void Refresh(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        CacheOf(locator.AreLikelyInMemory()).Refresh(key);
    }

    /// <inheritdoc cref="Refresh"/>
    public Task RefreshAsync(string key, CancellationToken token = default)
    {
        Check(key, token);
        return RefreshThereAsync();

        async Task RefreshThereAsync()
        {
            bool isMemory = await locator.AreLikelyInMemoryAsync(token).ConfigureAwait(false);
            await CacheOf(isMemory).RefreshAsync(key, token).ConfigureAwait(false);
        }
    }

    public void Remove(string key) => Blocking.Run(() => RemoveAsync(key));

    public Task RemoveAsync(string key, CancellationToken token = default) =>
        WriteAsync(key, cache => cache.RemoveAsync(key, token), token);

    private static void Check(string key, CancellationToken token)
    {
        ArgumentNullException.ThrowIfNull(key);
        token.ThrowIfCancellationRequested();
    }

    private static bool CopyTo(IBufferWriter<byte> destination, byte[]? value)
    {
        ArgumentNullException.ThrowIfNull(destination);
        return value is not null && new FoundValue(value).CopyTo(destination);
    }

    private IDistributedCache CacheOf(bool isMemory) => isMemory ? memory : front;

    /// <summary>A move begins to copy when all instances know of it. So it has every write that has ended before its instance knew.</summary>
    private async Task WriteAsync(string key, Func<IDistributedCache, Task> write, CancellationToken token)
    {
        Check(key, token);
        Location before = await locator.LocateWriteAsync(token).ConfigureAwait(false);
        while (true)
        {
            await write(CacheOf(before.IsMemory)).ConfigureAwait(false);
            Location after = await locator.LocateWriteAsync(token).ConfigureAwait(false);
            if (after == before)
            {
                return;
            }

            if (after.IsMemory != before.IsMemory)
            {
                // The write may have arrived after that place was cleared.
                await CacheOf(before.IsMemory).RemoveAsync(key, token).ConfigureAwait(false);
            }

            before = after;
        }
    }
}
