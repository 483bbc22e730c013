using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Distributed.Store;

/// <summary>
/// The store as Gossip uses it for its own work, for which the application's writes can wait. An asynchronous read that hangs is made
/// again. A write never is: it may still land, and would then replace a later one.
/// </summary>
internal sealed class RereadingStore(IDistributedCache store, RepeatedCalls reads) : IDistributedCache
{
    public Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        reads.RunAsync(abandoned => store.GetAsync(key, abandoned), token);

    public byte[]? Get(string key) => store.Get(key);

    public void Refresh(string key) => store.Refresh(key);

    public Task RefreshAsync(string key, CancellationToken token = default) => store.RefreshAsync(key, token);

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => store.Set(key, value, options);

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        store.SetAsync(key, value, options, token);

    public void Remove(string key) => store.Remove(key);

    public Task RemoveAsync(string key, CancellationToken token = default) => store.RemoveAsync(key, token);
}
