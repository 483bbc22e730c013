using Gossip.Messaging;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching.Hybrid;

/// <summary>
/// Applies to this instance's <see cref="HybridCache"/> what others announce. Listens before the host has started, so before requests fill the
/// cache, and until the messenger closes, so after the last request.
/// </summary>
internal sealed class HybridCacheListener : IAsyncDisposable
{
    /// <summary>What <see cref="HybridCache"/> takes for all tags, also for entries without any.</summary>
    private const string AllTags = "*";

    private readonly HybridCache _cache;
    private readonly IMemoryCache _local;
    private readonly Messenger _messenger;
    private readonly CacheNotices<string> _notices;

    /// <param name="cache">The cache itself, which announces nothing.</param>
    /// <param name="local">Where it keeps its local entries, under their keys.</param>
    /// <param name="messenger">The messenger.</param>
    /// <param name="logger">The log.</param>
    public HybridCacheListener(HybridCache cache, IMemoryCache local, Messenger messenger, ILogger<HybridCacheListener> logger)
    {
        _cache = cache;
        _local = local;
        _messenger = messenger;
        _notices = new CacheNotices<string>(messenger, logger, [GossipHybridCache.Keys, GossipHybridCache.Tags], HandleAsync);
    }

    /// <inheritdoc cref="CacheNotices{T}.StartAsync"/>
    public Task StartAsync(CancellationToken cancellationToken) => _notices.StartAsync().WaitAsync(cancellationToken);

    /// <inheritdoc />
    public ValueTask DisposeAsync() => _notices.DisposeAsync();

    private async ValueTask HandleAsync(Received<string> received)
    {
        if (received.Publisher.Name == _messenger.NodeName)
        {
            // It has been applied already, and the key may have a new value.
            return;
        }

        if (received.Missed > 0)
        {
            await _cache.RemoveByTagAsync(AllTags).ConfigureAwait(false);
        }
        else if (received.Topic == GossipHybridCache.Tags)
        {
            await _cache.RemoveByTagAsync(received.Message).ConfigureAwait(false);
        }
        else
        {
            // Not HybridCache.RemoveAsync, which would also delete a new value from a shared second level.
            _local.Remove(received.Message);
        }
    }
}
