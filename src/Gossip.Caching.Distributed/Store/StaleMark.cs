using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Distributed.Store;

/// <summary>
/// An entry which says that the application has left the store without clearing it. The store then has entries that were removed or changed since, so it
/// must not answer. The mark is in the store itself: it outlasts all instances, and a fresh prefix has none.
/// </summary>
/// <param name="store">The store.</param>
/// <param name="application">Identifies the application.</param>
internal sealed class StaleMark(IDistributedCache store, string application)
{
    /// <summary>Ends in the version of the format.</summary>
    public const string Prefix = "gossip-left-1-";

    /// <summary>Some stores give an entry without an expiry a short one.</summary>
    private static readonly DistributedCacheEntryOptions Lasting = new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromDays(3650) };

    public string Key => Prefix + application;

    public bool IsSet() => store.Get(Key) is not null;

    public async Task<bool> IsSetAsync(CancellationToken cancellationToken) => await store.GetAsync(Key, cancellationToken).ConfigureAwait(false) is not null;

    public Task SetAsync(CancellationToken cancellationToken) => store.SetAsync(Key, [1], Lasting, cancellationToken);

    public Task RemoveAsync(CancellationToken cancellationToken) => store.RemoveAsync(Key, cancellationToken);
}
