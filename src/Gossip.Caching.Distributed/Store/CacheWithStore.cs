using System.Buffers;
using Gossip.Caching.Distributed.Migration;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Distributed.Store;

/// <summary>
/// The cache of an instance that has a store. While other instances have none, the entries are in memory alone, as theirs are. A call that a move
/// overtakes is made again. Until the place is decided, each call first makes sure that the store is not out of date.
/// </summary>
internal sealed class CacheWithStore(IDistributedCache front, IDistributedCache memory, MigrationState entries, StaleMark mark) : IBufferDistributedCache
{
    private IDistributedCache Current => entries.AreInMemory || (entries.Stage == Stage.Undecided && mark.IsSet()) ? memory : front;

    public byte[]? Get(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        Guid move = entries.LastMove;
        IDistributedCache asked = Current;
        byte[]? value = asked.Get(key);
        return asked == Current && move == entries.LastMove ? value : Get(key);
    }

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default)
    {
        Check(key, token);
        Guid move = entries.LastMove;
        IDistributedCache asked = await ChooseAsync(entries.Stage, token).ConfigureAwait(false);
        byte[]? value = await asked.GetAsync(key, token).ConfigureAwait(false);
        IDistributedCache current = await ChooseAsync(entries.Stage, token).ConfigureAwait(false);
        return asked == current && move == entries.LastMove ? value : await GetAsync(key, token).ConfigureAwait(false);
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

    public ValueTask SetAsync(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        new(SetAsync(key, value.ToArray(), options, token));

    public void Refresh(string key) => Current.Refresh(key ?? throw new ArgumentNullException(nameof(key)));

    public Task RefreshAsync(string key, CancellationToken token = default)
    {
        Check(key, token);
        return RefreshThereAsync();

        async Task RefreshThereAsync() => await (await ChooseAsync(entries.Stage, token).ConfigureAwait(false)).RefreshAsync(key, token).ConfigureAwait(false);
    }

    public void Remove(string key) => Blocking.Run(() => RemoveAsync(key));

    public Task RemoveAsync(string key, CancellationToken token = default) => WriteAsync(key, cache => cache.RemoveAsync(key, token), token);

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

    private async ValueTask<IDistributedCache> ChooseAsync(Stage stage, CancellationToken token) =>
        MigrationState.IsMemory(stage) || (stage == Stage.Undecided && await mark.IsSetAsync(token).ConfigureAwait(false)) ? memory : front;

    /// <summary>A move begins to copy when all instances know of it. So it has every write that has ended before its instance knew.</summary>
    private async Task WriteAsync(string key, Func<IDistributedCache, Task> write, CancellationToken token)
    {
        Check(key, token);
        IDistributedCache? written = null;
        Guid move = default;
        while (true)
        {
            IDistributedCache place = await ChooseAsync(await entries.SettleAsync(token).ConfigureAwait(false), token).ConfigureAwait(false);
            if (place == written && move == entries.LastMove)
            {
                return;
            }

            move = entries.LastMove;
            if (written is not null && written != place)
            {
                // The write may have arrived after that place was cleared.
                await written.RemoveAsync(key, token).ConfigureAwait(false);
            }

            await write(written = place).ConfigureAwait(false);
        }
    }
}
