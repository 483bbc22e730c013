using System.Buffers;
using System.IO.Pipelines;
using Microsoft.AspNetCore.OutputCaching;

namespace Gossip.Caching.Output;

/// <summary>Passes buffers on to a store that takes them, so that pages are not copied.</summary>
internal sealed class GossipOutputCacheBufferStore(IOutputCacheBufferStore pages, RenderGuard guard, Evictions evictions)
    : GossipOutputCacheStore(pages, guard, evictions), IOutputCacheBufferStore
{
    /// <inheritdoc />
    public ValueTask<bool> TryGetAsync(string key, PipeWriter destination, CancellationToken cancellationToken) =>
        pages.TryGetAsync(key, destination, cancellationToken);

    /// <inheritdoc />
    public ValueTask SetAsync(string key, ReadOnlySequence<byte> value, ReadOnlyMemory<string> tags, TimeSpan validFor, CancellationToken cancellationToken)
    {
        string[] all = [.. tags.Span, Evictions.AllPages];
        return EvictIfStaleAsync(pages.SetAsync(key, value, all, validFor, cancellationToken), all);
    }
}
