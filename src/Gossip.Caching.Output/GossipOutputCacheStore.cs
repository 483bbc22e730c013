using Gossip.Scheduling;
using Microsoft.AspNetCore.OutputCaching;

namespace Gossip.Caching.Output;

/// <summary>Keeps pages in the store of this instance, and evicts them on all instances.</summary>
internal class GossipOutputCacheStore(IOutputCacheStore pages, RenderGuard guard, Evictions evictions) : IOutputCacheStore, IAsyncDisposable
{
    /// <inheritdoc />
    public ValueTask<byte[]?> GetAsync(string key, CancellationToken cancellationToken) => pages.GetAsync(key, cancellationToken);

    /// <inheritdoc />
    public ValueTask SetAsync(string key, byte[] value, string[]? tags, TimeSpan validFor, CancellationToken cancellationToken)
    {
        string[] all = [.. tags ?? [], Evictions.AllPages];
        return EvictIfStaleAsync(pages.SetAsync(key, value, all, validFor, cancellationToken), all);
    }

    /// <inheritdoc />
    public ValueTask EvictByTagAsync(string tag, CancellationToken cancellationToken) =>
        tag is null
            ? pages.EvictByTagAsync(tag!, cancellationToken)
            : CallerBoundary.Default.CallAsync(token => evictions.EvictEverywhereAsync(tag, token), cancellationToken);

    /// <inheritdoc />
    public ValueTask DisposeAsync() => evictions.DisposeAsync();

    /// <summary>An eviction that came after the guard's check may have run before the page was stored. A store can only evict by tag.</summary>
    protected async ValueTask EvictIfStaleAsync(ValueTask storing, string[] tags)
    {
        await storing.ConfigureAwait(false);
        if (guard.IsStale(tags))
        {
            await pages.EvictByTagAsync(tags[0], CancellationToken.None).ConfigureAwait(false);
        }
    }
}
