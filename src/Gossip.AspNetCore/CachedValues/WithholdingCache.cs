using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.AspNetCore.CachedValues;

/// <summary>Keeps the entries that must stay on this instance out of the second level. Their write removes what the key had.</summary>
internal sealed class WithholdingCache(IDistributedCache shared, ImmutableValues immutables) : IDistributedCache
{
    public byte[]? Get(string key) => shared.Get(key);

    public Task<byte[]?> GetAsync(string key, CancellationToken token = default) => shared.GetAsync(key, token);

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options)
    {
        if (immutables.StaysLocal(value))
        {
            shared.Remove(key);
            return;
        }

        shared.Set(key, value, options);
    }

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        immutables.StaysLocal(value) ? RemoveIfFoundAsync(key, token) : shared.SetAsync(key, value, options, token);

    public void Refresh(string key) => shared.Refresh(key);

    public Task RefreshAsync(string key, CancellationToken token = default) => shared.RefreshAsync(key, token);

    public void Remove(string key) => shared.Remove(key);

    public Task RemoveAsync(string key, CancellationToken token = default) => shared.RemoveAsync(key, token);

    /// <summary>Before the start, a removal would also hit a live value that this instance has only missed.</summary>
    private async Task RemoveIfFoundAsync(string key, CancellationToken token)
    {
        if (await shared.GetAsync(key, token).ConfigureAwait(false) is not null)
        {
            await shared.RemoveAsync(key, token).ConfigureAwait(false);
        }
    }
}
