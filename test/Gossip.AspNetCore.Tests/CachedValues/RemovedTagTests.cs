using Gossip.AspNetCore.CachedValues;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.CachedValues;

/// <summary>
/// The records of removed tags fill the cache. An instance remembers the tags that were removed while it ran, so only a new one can show
/// that a value has become valid again.
/// </summary>
[Category("Medium")]
public sealed class RemovedTagTests
{
    private const string Record = "__MSFT_HCT__";

    /// <summary>A record has 8 bytes. If it stays as it is, it does not give the decorator away.</summary>
    private const int LongerThanRecord = 9;

    [Test]
    public async Task Records_displace_invalidated_values_but_no_own_entries([Values] bool isChosen, [Values(30, 1_100_000)] int length)
    {
        await using var apps = new Applications();
        string[] settings = [.. apps.Production(), Limit(length > 1 << 20 ? 4 : 1)];
        WebApplication first = await StartAsync(apps, settings, Configure);

        // Its later parts begin as a value of HybridCache does.
        byte[] own = [0, .. Enumerable.Repeat((byte)3, length)];
        await first.Get<IDistributedCache>().SetAsync("own", own);
        Assert.That(await first.Get<IDistributedCache>().GetAsync("own"), Is.Not.Null);
        await InvalidateAsync(first, "price", length);

        await DisplaceRecordAsync(first, "price");

        WebApplication newcomer = await StartAsync(apps, settings, Configure);
        Assert.That(await newcomer.FindAsync<string>("price"), Is.Null);
        Assert.That(await newcomer.Get<IDistributedCache>().GetAsync("price"), Is.Null);
        Assert.That(await newcomer.Get<IDistributedCache>().GetAsync("own"), Has.Length.EqualTo(own.Length));

        void Configure(IServiceCollection services)
        {
            if (isChosen)
            {
                Choose(services);
            }
        }
    }

    [Test]
    public async Task An_encrypted_value_goes_before_its_record([Values(0, LongerThanRecord)] int leastLength)
    {
        await using var apps = new Applications();
        string[] settings = [.. apps.Production(), Limit(1)];
        WebApplication first = await StartAsync(apps, settings, services => Encrypt(services, leastLength));
        await InvalidateAsync(first, "price");

        await DisplaceRecordAsync(first, "price");

        WebApplication newcomer = await StartAsync(apps, settings, services => Encrypt(services, leastLength));
        Assert.That(await newcomer.FindAsync<string>("price"), Is.Null);
        Assert.That(await newcomer.Get<IDistributedCache>().GetAsync("price"), Is.Null);
    }

    [Test]
    public async Task A_value_that_only_a_keyed_cache_encrypts_goes_before_its_record()
    {
        await using var apps = new Applications();
        WebApplication app = await StartAsync(apps, [.. apps.Production(), Limit(1)], services => services
            .AddKeyedSingleton<IDistributedCache>(
                "secret", (provider, _) => new EncryptingCache(provider.GetRequiredService<IDistributedCache>(), LongerThanRecord))
            .AddKeyedHybridCache(KeyedService.AnyKey, "secret", options => options.DistributedCacheServiceKey = "secret"));
        await InvalidateAsync(app, "price", cache: app.Services.GetRequiredKeyedService<HybridCache>("secret"));
        Assert.That(await app.Get<IDistributedCache>().GetStringAsync("price"), Does.StartWith("encrypted"));

        await DisplaceRecordAsync(app, "price");

        Assert.That(await app.Get<IDistributedCache>().GetAsync("price"), Is.Null);
    }

    [Test]
    public async Task A_value_that_another_instance_has_encrypted_goes_before_its_record()
    {
        await using var apps = new Applications();
        string[] settings = [.. apps.Production(), Limit(1)];
        WebApplication plain = await StartAsync(apps, settings, _ => { });
        WebApplication encrypting = await StartAsync(apps, settings, services => Encrypt(services, leastLength: 0));
        await InvalidateAsync(encrypting, "price");
        await encrypting.StopAsync().WaitAsync(Patience.Limit);

        await DisplaceRecordAsync(plain, "price");

        WebApplication newcomer = await StartAsync(apps, settings, services => Encrypt(services, leastLength: 0));
        Assert.That(await newcomer.FindAsync<string>("price"), Is.Null);
    }

    /// <summary>With the lower limit, the instance evicts while it loads, and has only some of the values then.</summary>
    [Test]
    public async Task No_value_becomes_valid_again_after_a_snapshot([Values(1, 8)] int mebibytesBefore)
    {
        await using var apps = new Applications();
        string[] settings = apps.Production();
        string[] keys = [.. Enumerable.Range(0, 100).Select(i => $"price {i}")];
        WebApplication before = await StartAsync(apps, [.. settings, Limit(mebibytesBefore)], Choose);
        await before.Get<IDistributedCache>().SetStringAsync("own", "kept");
        await Task.WhenAll(keys.Select(key => InvalidateAsync(before, key)));
        await RemoveTagsAsync(before, 700 * mebibytesBefore);
        await before.StopAsync().WaitAsync(Patience.Limit);

        WebApplication after = await StartAsync(apps, [.. settings, Limit(1)], Choose);

        Assert.That(await FindAllAsync(keys[..50]), Is.All.Null);
        await DisplaceRecordAsync(after, keys[^1]);
        Assert.That(await FindAllAsync(keys[50..]), Is.All.Null);
        Assert.That(await after.Get<IDistributedCache>().GetStringAsync("own"), Is.EqualTo("kept"));

        Task<string?[]> FindAllAsync(string[] some) => Task.WhenAll(some.Select(key => after.FindAsync<string>(key).AsTask()));
    }

    private static string Limit(int mebibytes) => $"Gossip:DistributedCache:MaximumMemory={mebibytes << 20}";

    private static void Choose(IServiceCollection services) => services.AddGossipDistributedCache();

    private static void Encrypt(IServiceCollection services, int leastLength) =>
        services.Decorate<IDistributedCache>(inner => new EncryptingCache(inner, leastLength));

    private static Task<WebApplication> StartAsync(Applications apps, string[] settings, Action<IServiceCollection> configure) =>
        apps.StartAsync(
            builder =>
            {
                builder.AddGossip().Services.AddSingleton(new BuildId(Guid.Empty)).AddDistributedMemoryCache();
                builder.Services.AddHybridCache(options => options.MaximumPayloadBytes = 2 << 20);
                configure(builder.Services);
            },
            settings);

    /// <summary>Caches a value with its key as its tag, and removes that tag.</summary>
    private static async Task InvalidateAsync(WebApplication app, string key, int length = 30, HybridCache? cache = null)
    {
        cache ??= app.Cache();
        await cache.SetAsync(key, new string('x', length), new() { Expiration = TimeSpan.FromDays(1) }, [key]);
        await cache.RemoveByTagAsync(key);
        Assert.That(await app.Get<IDistributedCache>().GetAsync(key), Is.Not.Null, "only the record hides it");
    }

    private static Task DisplaceRecordAsync(WebApplication app, string tag) => Eventually.Async(async () =>
    {
        await RemoveTagsAsync(app, 500);
        return await app.Get<IDistributedCache>().GetAsync(Record + tag) is null;
    });

    /// <summary>Each record takes about 1,200 bytes.</summary>
    private static async Task RemoveTagsAsync(WebApplication app, int count) =>
        await app.Cache().RemoveByTagAsync(Enumerable.Range(0, count).Select(_ => $"{Guid.NewGuid(),490}"));
}
