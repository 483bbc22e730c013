using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.CompatibilityTests.Instance;

/// <summary>Offers both caches over HTTP. A read returns the cached number, or else stores and returns the one that it was given.</summary>
internal static class CacheEndpoints
{
    public static void MapCaches(this IEndpointRouteBuilder app)
    {
        var forAnHour = new HybridCacheEntryOptions { Expiration = TimeSpan.FromHours(1), LocalCacheExpiration = TimeSpan.FromHours(1) };
        app.MapGet("/hybrid/{key}", async (HybridCache cache, string key, int load) =>
            await cache.GetOrCreateAsync(key, _ => ValueTask.FromResult(load), forAnHour, [$"tag of {key}"]));
        app.MapPost("/hybrid/{key}/remove", async (HybridCache cache, string key) => await cache.RemoveAsync(key));
        app.MapPost("/hybrid/{key}/remove-tag", async (HybridCache cache, string key) => await cache.RemoveByTagAsync($"tag of {key}"));

        app.MapGet("/entry/{key}", async ([FromServices] IDistributedCache cache, string key) => await cache.GetAsync(key) is not null);
        app.MapPost("/session/{key}", async ([FromServices] IDistributedCache cache, string key) =>
        {
            byte[] visits = [.. await cache.GetAsync(key) ?? [], 0];
            await cache.SetAsync(key, visits, new DistributedCacheEntryOptions { SlidingExpiration = TimeSpan.FromHours(1) });
            return visits.Length;
        });

        app.MapGet("/fusion/{key}", async (IFusionCache cache, string key, int load) => await cache.GetOrSetAsync(key, load, tags: [$"tag of {key}"]));
        app.MapPost("/fusion/{key}/remove", async (IFusionCache cache, string key) => await cache.RemoveAsync(key, Announce));
        app.MapPost("/fusion/{key}/set", async (IFusionCache cache, string key) => await cache.SetAsync(key, 0, Announce));
        app.MapPost("/fusion/{key}/remove-tag", async (IFusionCache cache, string key) => await cache.RemoveByTagAsync($"tag of {key}"));
    }

    private static void Announce(FusionCacheEntryOptions options) => options.SkipBackplaneNotifications = false;
}
