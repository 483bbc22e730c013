using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Caching.Tests;

/// <summary>Starts instances with a <see cref="HybridCache"/>, and looks into them.</summary>
internal static class HybridCaches
{
    private static readonly HybridCacheEntryOptions Local = new() { Flags = HybridCacheEntryFlags.DisableDistributedCache };

    private static readonly HybridCacheEntryOptions LocalAndReadOnly = new()
    {
        Flags = HybridCacheEntryFlags.DisableDistributedCache | HybridCacheEntryFlags.DisableUnderlyingData | HybridCacheEntryFlags.DisableLocalCacheWrite,
    };

    public static async Task<HybridCache> StartHybridCacheAsync(this GossipHosts hosts, SecondLevel? level = null) => (await hosts.StartAsync(services =>
        (level is null ? services : services.AddSingleton<IDistributedCache>(level)).AddHybridCache().AddGossipInvalidation(includeSet: true))).HybridCache();

    public static HybridCache HybridCache(this IHost host, object? key = null) => host.Services.GetRequiredKeyedService<HybridCache>(key);

    /// <summary>Puts a value into the memory of one instance, and waits until it counts: the times of its tags come from the second level.</summary>
    public static async Task FillAsync(this HybridCache cache, string key, string tag = "prices") => await Eventually.Async(async () =>
    {
        await cache.GetOrCreateAsync(key, _ => ValueTask.FromResult(1), Local, [tag]);
        return await cache.HoldsAsync(key);
    });

    public static async Task<bool> HoldsAsync(this HybridCache cache, string key) =>
        await cache.GetOrCreateAsync(key, _ => ValueTask.FromResult(0), LocalAndReadOnly) != 0;

    public static Task LosesAsync(this HybridCache cache, string key) => Eventually.Async(async () => !await cache.HoldsAsync(key));

    /// <summary>Waits until a cache has applied all earlier notices of another one.</summary>
    public static async Task CatchUpWithAsync(this HybridCache cache, HybridCache sender)
    {
        await cache.FillAsync("last", "none");
        await sender.RemoveAsync("last");
        await cache.LosesAsync("last");
    }
}
