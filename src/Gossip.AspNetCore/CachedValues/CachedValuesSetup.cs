using Gossip.Caching.Hybrid;
using Gossip.Hosting.Order;
using Gossip.Messaging;
using Gossip.Transports;
using Microsoft.AspNetCore.Mvc.TagHelpers.Cache;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.CachedValues;

/// <summary>
/// Keeps what the framework caches to one build, where Gossip has replaced the in-memory <see cref="IDistributedCache"/>: the values of
/// <see cref="HybridCache"/>, and the HTML of the tag helper. Sessions and persisted circuits are meant for all builds.
/// </summary>
internal static partial class CachedValuesSetup
{
    public static void Add(IServiceCollection services)
    {
        bool hasHybridCache = services.Any(service => service.ServiceType == typeof(HybridCache) && HasFrameworkCache(service));
        ServiceDescriptor? fragments = FindFragmentStorage(services);
        if (!hasHybridCache && fragments is null)
        {
            return;
        }

        services.Insert(0, ServiceDescriptor.Singleton(provider => BuildId.OfThisProcess(LoggerOf(provider))));
        services.AddSingleton(provider => new Writers(provider.GetRequiredService<Messenger>()));
        services.OpenWithMessenger((provider, _) => provider.GetRequiredService<Writers>());
        HostedPart.Add(services, Options.DefaultName, (provider, part) =>
        {
            // So that the others know this writer before its first value arrives.
            part.On(HostStep.OpenParts, starting => provider.GetRequiredService<Writers>().AddOwnAsync(starting));
            part.On(HostStep.StartWork, () =>
            {
                ILogger logger = LoggerOf(provider);
                Guid build = provider.GetRequiredService<BuildId>().Value;
                RunsBuild(logger, build);
            });
        });

        if (hasHybridCache)
        {
            services.AddSingleton<ISecondLevelFilter>(provider => new Filter(provider));
            SecondLevelServices.AddToUnconnected(services);
        }

        if (fragments is not null)
        {
            services[services.IndexOf(fragments)] = new ServiceDescriptor(fragments.ServiceType, CreateFragmentStorage, fragments.Lifetime);
        }
    }

    private static bool HasFrameworkCache(ServiceDescriptor cache) =>
        GossipHybridCacheExtensions.IsOfFramework(cache) || cache.Origin().IsOfGossip();

    /// <summary>By name, so that an application without views does not load the tag helpers. A storage of its own stays as it is.</summary>
    private static ServiceDescriptor? FindFragmentStorage(IServiceCollection services)
    {
        ServiceDescriptor? storage = services.LastOrDefault(
            service => !service.IsKeyedService && service.ServiceType.Name == nameof(IDistributedCacheTagHelperStorage));
        return storage?.IsFromAssemblyOf(storage.ServiceType) == true ? storage : null;
    }

    private static FragmentStorage CreateFragmentStorage(IServiceProvider provider) => new(
        provider.GetRequiredService<IDistributedCache>(), provider.GetRequiredService<BuildId>(), provider.GetRequiredService<Writers>());

    private static GuardedLogger LoggerOf(IServiceProvider provider) =>
        provider.GetRequiredService<ILoggerFactory>().CreateGuardedLogger("Gossip.AspNetCore");

    [LoggerMessage(
        162, LogLevel.Information,
        "This instance runs build {Build}. It shares values of HybridCache and cached HTML only with instances of the same build")]
    private static partial void RunsBuild(ILogger logger, Guid build);

    private sealed class Filter(IServiceProvider provider) : ISecondLevelFilter
    {
        private readonly BuildId _build = provider.GetRequiredService<BuildId>();
        private readonly Writers _writers = provider.GetRequiredService<Writers>();
        private readonly ImmutableValues _immutables = new(LoggerOf(provider));

        public IDistributedCache Wrap(IDistributedCache cache) =>
            new StampedCache(cache, _build, _writers) { StaysLocal = _immutables.StaysLocal };

        public IHybridCacheSerializer<T> Wrap<T>(IHybridCacheSerializer<T> serializer) => _immutables.Wrap(serializer);
    }
}
