using Gossip.Caching.Fusion;
using Gossip.Caching.Hybrid;
using Gossip.Hosting;
using Gossip.Messaging;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Connects the caches of all instances of a service over a Gossip cluster.</summary>
public static class GossipCachingExtensions
{
    /// <summary>The key of the <see cref="HybridCache"/> that <see cref="GossipHybridCache"/> wraps.</summary>
    private static readonly object Wrapped = typeof(GossipHybridCache);

    /// <summary>
    /// Uses the cluster as the backplane: what is set, removed, expired or cleared on one instance expires on all others. An instance that missed
    /// notices expires all its entries. The cache is created when the host starts. Adds the cluster and its <see cref="Messenger"/> to the host, unless they are there.
    /// </summary>
    /// <param name="builder">The cache.</param>
    /// <param name="cluster">The name with which the cluster was added; by default the one without a name.</param>
    /// <returns>The cache.</returns>
    public static IFusionCacheBuilder WithGossipBackplane(this IFusionCacheBuilder builder, string cluster = "")
    {
        ArgumentNullException.ThrowIfNull(builder);
        AddMessaging(builder.Services, cluster);
        builder.Services.OpenWithMessenger((services, _) => services.GetRequiredService<IFusionCacheProvider>().GetCache(builder.CacheName), cluster);
        return builder
            .WithOptions(options => options.WaitForInitialBackplaneSubscribe = true)
            .WithDefaultEntryOptions(options => options.AllowBackgroundBackplaneOperations = false)
            .WithBackplane(services => new GossipBackplane(
                services,
                services.GetRequiredKeyedService<Messenger>(cluster),
                services.GetRequiredKeyedService<IMessengerAccessor>(cluster),
                services.GetRequiredService<ILogger<GossipBackplane>>()));
    }

    /// <summary>
    /// Lets <see cref="HybridCache.RemoveAsync(string, CancellationToken)"/> and <see cref="HybridCache.RemoveByTagAsync(string, CancellationToken)"/>
    /// take effect on all instances. An instance that missed notices invalidates all its entries. Adds the cluster and its <see cref="Messenger"/> to
    /// the host, unless they are there. Both methods throw <see cref="InvalidOperationException"/> before the host starts.
    /// </summary>
    /// <param name="builder">The cache. It must be the one of <c>AddHybridCache</c>, without a key.</param>
    /// <param name="includeSet">
    /// Whether <see cref="HybridCache.SetAsync"/> removes the former value from the other instances, too. Leave it out if the cache is only filled
    /// with it.
    /// </param>
    /// <param name="cluster">The name with which the cluster was added; by default the one without a name.</param>
    /// <returns>The cache.</returns>
    /// <exception cref="InvalidOperationException">Another <see cref="HybridCache"/> is registered.</exception>
    public static IHybridCacheBuilder AddGossipInvalidation(this IHybridCacheBuilder builder, bool includeSet = false, string cluster = "")
    {
        ArgumentNullException.ThrowIfNull(builder);
        IServiceCollection services = builder.Services;
        AddMessaging(services, cluster);
        ServiceDescriptor? cache = services.LastOrDefault(service => service.ServiceType == typeof(HybridCache) && !service.IsKeyedService);
        if (cache?.ImplementationType is not { } type || type.Assembly != typeof(HybridCacheOptions).Assembly)
        {
            throw new InvalidOperationException(
                $"{nameof(AddGossipInvalidation)} must be called once, and for the cache of AddHybridCache. For a FusionCache that is used as a HybridCache, "
                + $"call {nameof(WithGossipBackplane)} instead.");
        }

        services.Remove(cache);
        services.Add(ServiceDescriptor.KeyedSingleton(typeof(HybridCache), Wrapped, type));
        services.AddSingleton<HybridCache>(provider => new GossipHybridCache(
            provider.GetRequiredKeyedService<HybridCache>(Wrapped), provider.GetRequiredKeyedService<IMessengerAccessor>(cluster), includeSet));
        services.AddSingleton(provider => new HybridCacheListener(
            provider.GetRequiredKeyedService<HybridCache>(Wrapped),
            provider.GetRequiredService<IMemoryCache>(),
            provider.GetRequiredKeyedService<Messenger>(cluster),
            provider.GetRequiredService<ILogger<HybridCacheListener>>()));
        services.OpenWithMessenger(
            (provider, messenger) => messenger.LoadBeforeReady("the subscription of the cache", provider.GetRequiredService<HybridCacheListener>().StartAsync), cluster);
        return builder;
    }

    private static void AddMessaging(IServiceCollection services, string cluster)
    {
        ArgumentNullException.ThrowIfNull(cluster);
        GossipBuilder gossip = cluster.Length == 0 ? services.AddGossip() : services.AddGossip(cluster);
        gossip.AddMessaging();
    }
}
