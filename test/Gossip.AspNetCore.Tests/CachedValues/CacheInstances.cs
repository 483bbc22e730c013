using System.ComponentModel;
using Gossip.AspNetCore.CachedValues;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.CachedValues;

/// <summary>Starts instances with <see cref="HybridCache"/>, and looks into them.</summary>
internal static class CacheInstances
{
    public static readonly HybridCacheEntryOptions OnlyRead = new() { Flags = HybridCacheEntryFlags.DisableUnderlyingData };

    private static readonly HybridCacheEntryOptions Local = new() { Flags = HybridCacheEntryFlags.DisableDistributedCache };

    /// <summary>Starts an instance. If it joins another one, each has heard the other afterwards.</summary>
    public static async Task<WebApplication> StartCacheAsync(
        this Applications apps,
        WebApplication? seed = null,
        bool hasLevel = true,
        int build = 1,
        Action<IServiceCollection>? configure = null)
    {
        WebApplication app = await apps.StartAsync(
            builder =>
            {
                builder.AddGossip().Services.AddSingleton(new BuildId(new Guid(build, 0, 0, new byte[8]))).AddHybridCache();
                if (hasLevel)
                {
                    builder.Services.AddDistributedMemoryCache();
                }

                configure?.Invoke(builder.Services);
            },
            apps.Production(seed));
        if (seed is not null)
        {
            await app.CatchUpWithAsync(seed);
            await seed.CatchUpWithAsync(app);
        }

        return app;
    }

    public static HybridCache Cache(this WebApplication app) => app.Get<HybridCache>();

    public static ValueTask<T> LoadAsync<T>(this WebApplication app, string key, T value) =>
        app.Cache().GetOrCreateAsync(key, _ => ValueTask.FromResult(value));

    /// <returns>The cached value, or the default for a miss.</returns>
    public static ValueTask<T?> FindAsync<T>(this WebApplication app, string key) =>
        app.Cache().GetOrCreateAsync(key, _ => ValueTask.FromResult<T?>(default), OnlyRead);

    /// <summary>Waits until an instance has applied all earlier notices of another one.</summary>
    public static async Task CatchUpWithAsync(this WebApplication app, WebApplication sender)
    {
        string key = $"{Guid.NewGuid()}";
        await app.Cache().GetOrCreateAsync(key, _ => ValueTask.FromResult(1), Local);
        await sender.Cache().RemoveAsync(key);
        await Eventually.Async(async () => await app.Cache().GetOrCreateAsync(key, _ => ValueTask.FromResult(2), Local) == 2);
    }
}

/// <summary>The default serializer loses its rate. Its <c>Equals</c> would not notice.</summary>
[ImmutableObject(true)]
internal sealed class Tariff
{
    public int Rate { get; private init; }

    public static Tariff Of(int rate) => new() { Rate = rate };

    public override bool Equals(object? obj) => obj is Tariff;

    public override int GetHashCode() => 0;
}
