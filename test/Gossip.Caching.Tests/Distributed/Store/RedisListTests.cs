using Gossip.Caching.Distributed;
using Gossip.Caching.Tests.Samples;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.StackExchangeRedis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using StackExchange.Redis;

namespace Gossip.Caching.Tests.Distributed.Store;

/// <summary>The code of docs/operations/redis.md on a real server.</summary>
[Category("Long")]
internal sealed class RedisListTests
{
    [Test]
    [RequiresPeer("redis-server")]
    public async Task An_entry_is_listed_with_its_expiry_in_whatever_zone_that_was_given()
    {
        await using RedisServer server = await RedisServer.StartAsync();
        IConnectionMultiplexer redis = await ConnectionMultiplexer.ConnectAsync($"{server.Address},abortConnect=false,syncTimeout={Patience.Limit.TotalMilliseconds}");
        using var cache = new RedisCache(new RedisCacheOptions { ConnectionMultiplexerFactory = () => Task.FromResult(redis) });
        DateTimeOffset end = DateTimeOffset.UtcNow.AddHours(1);
        foreach (int offset in new[] { -5, 0, 9 })
        {
            await cache.SetAsync($"{offset}", [1], new() { AbsoluteExpiration = end.ToOffset(TimeSpan.FromHours(offset)) });
        }

        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new());
        RedisSamples.AddList(builder, redis);
        await using ServiceProvider services = builder.Services.BuildServiceProvider();
        List<KeyValuePair<string, DistributedCacheEntryOptions>> listed =
            await services.GetRequiredService<IOptions<GossipDistributedCacheOptions>>().Value.ListStore!(services, default).ToListAsync();

        Assert.That(listed.Select(entry => entry.Value.AbsoluteExpiration - end), Has.Exactly(3).InRange(-Patience.Limit, Patience.Limit));
    }
}
