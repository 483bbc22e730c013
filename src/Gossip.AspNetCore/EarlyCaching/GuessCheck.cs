using Gossip.Caching.Distributed;
using Gossip.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.EarlyCaching;

/// <summary>Lets a set that has followed a guessed miss give way: to a live value, and to a removal since that miss.</summary>
internal sealed partial class GuessCheck(IServiceProvider services, TimeProvider time, ILogger logger)
{
    private bool _hasLogged;

    /// <returns>Whether the change must be left out.</returns>
    /// <exception cref="Messaging.MapBehindException">This instance cannot tell yet.</exception>
    public async Task<bool> GivesWayAsync(string key, EarlyChange change, CancellationToken cancellationToken)
    {
        if (change.MissedAt is not { } missedAt)
        {
            return false;
        }

        GossipDistributedCache cache = services.GetRequiredClusterService<CacheParts>(Options.DefaultName).Memory;
        bool isLive = await cache.GetAsync(key, cancellationToken) is not null;
        if (!isLive && !cache.Map.MayHaveChangedSince(StoredKeys.Of(key), missedAt, time))
        {
            return false;
        }

        // HybridCache has the value in its local level too.
        if (FrameworkCheck.IsEntry(change.Value))
        {
            IMemoryCache? local = services.GetService<ILocalMemoryCache>() ?? services.GetService<IMemoryCache>();
            local?.Remove(key);
        }

        if (!Interlocked.Exchange(ref _hasLogged, true))
        {
            GaveWay();
        }

        return true;
    }

    [LoggerMessage(
        177, LogLevel.Information,
        "A write to the IDistributedCache from before the start is left out: it followed a miss, but the shared cache has a value or a "
        + "later removal for that key. Before the start, reads cannot see the shared entries. To see them, read in a hosted service. "
        + "This is logged once")]
    private partial void GaveWay();
}
