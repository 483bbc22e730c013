using Gossip.AspNetCore.Keys;
using Gossip.AspNetCore.Settings;
using Gossip.Transports;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Checks;

/// <summary>
/// Warns when a provider from <c>BuildServiceProvider</c> creates a part before the application is built. That is the framework's local
/// one, and stays so. Each part reads its options when it is created, so a step of those options notices it.
/// </summary>
internal static partial class SecondProvider
{
    /// <summary>
    /// Returns the services that warn. Remove them when the application is built, so that only earlier providers have them.
    /// </summary>
    public static ServiceDescriptor[] Watch(IConfiguration configuration) =>
    [
        Watch<MemoryDistributedCacheOptions>(configuration, nameof(IDistributedCache), (share, _) => share.Sessions),
        Watch<HybridCacheOptions>(configuration, nameof(HybridCache), (share, _) => share.HybridCache),
        Watch<OutputCacheOptions>(configuration, nameof(IOutputCacheStore), (share, _) => share.OutputCache),
        Watch<KeyManagementOptions>(configuration, "IDataProtectionProvider", (share, keys) =>
            share.LoginKeys && LoginKeys.HasNoStore(keys)),
    ];

    [LoggerMessage(
        7, LogLevel.Warning,
        "A second service provider, from BuildServiceProvider, has its own {Service}. No other instance sees what is written or removed "
        + "there. Take the service from the application's provider instead, as with AddOptions<TOptions>().Configure<TService>(...)")]
    public static partial void Created(ILogger logger, string service);

    private static ServiceDescriptor Watch<TOptions>(
        IConfiguration configuration, string service, Func<GossipSharingOptions, TOptions, bool> wouldBeShared)
        where TOptions : class =>
        ServiceDescriptor.Singleton<IPostConfigureOptions<TOptions>>(provider => new PostConfigureOptions<TOptions>(name: null, options =>
        {
            GossipWebOptions web = WebConfiguration.Read(configuration.GetSection(Application.SectionName), faults: []);
            if (!web.Alone && wouldBeShared(web.Share, options))
            {
                Created((provider.GetService<ILoggerFactory>() ?? NullLoggerFactory.Instance)
                    .CreateGuardedLogger("Gossip.AspNetCore"), service);
            }
        }));
}
