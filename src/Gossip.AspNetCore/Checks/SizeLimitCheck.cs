using System.Globalization;
using Gossip.Caching.Distributed;
using Gossip.Hosting.Order;
using Gossip.Transports;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Checks;

/// <summary>
/// Warns that the limit of the in-memory cache, which Gossip has replaced, has no effect. It cannot stand in for Gossip's own limit: it
/// counts only the values of one instance, and would evict the sessions of all.
/// </summary>
internal static partial class SizeLimitCheck
{
    public static void Add(IServiceCollection services) =>
        HostedPart.Add(services, Options.DefaultName, (provider, part) => part.On(HostStep.StartWork, () => Check(provider)));

    private static void Check(IServiceProvider provider)
    {
        long? limit = provider.GetRequiredService<IOptions<MemoryDistributedCacheOptions>>().Value.SizeLimit;
        long maximum = provider.GetRequiredService<IOptions<GossipDistributedCacheOptions>>().Value.MaximumMemory;
        bool hasChosenLimit = limit != new MemoryDistributedCacheOptions().SizeLimit;
        bool hasChosenMaximum = maximum != new GossipDistributedCacheOptions().MaximumMemory;
        if (hasChosenLimit && !hasChosenMaximum && limit != maximum)
        {
            ILogger logger = provider.GetRequiredService<ILoggerFactory>().CreateGuardedLogger("Gossip.AspNetCore");
            Ignored(logger, limit?.ToString(CultureInfo.InvariantCulture) ?? "null", maximum);
        }
    }

    [LoggerMessage(
        164, LogLevel.Warning,
        "The SizeLimit of AddDistributedMemoryCache ({SizeLimit}) has no effect, because Gossip has replaced that cache with a shared one. "
        + "That takes up to {MaximumMemory} bytes on each instance. Set Gossip:DistributedCache:MaximumMemory instead")]
    private static partial void Ignored(ILogger logger, string sizeLimit, long maximumMemory);
}
