using System.Text.Json;
using System.Threading.Channels;
using Autofac;
using Autofac.Extensions.DependencyInjection;
using Gossip.AspNetCore.Tests.Samples;
using Gossip.Hosting;
using Lamar.Microsoft.DependencyInjection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.StackExchangeRedis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.AspNetCore.Tests.Wiring;

/// <summary>What the one line shares, and what it leaves alone.</summary>
public sealed class SharingTests
{
    private const string Alone = "Gossip:Alone=true";

    private static readonly string[] AllParts = ["login keys", "sessions", "SignalR", "HybridCache", "the output cache"];

    public enum Setup
    {
        LineFirst,
        LineLast,
        Autofac,
        Lamar,
        Decorators,
        DecoratorsOfAutofac,
        DecoratorsOfLamar,
        ExplicitCallsToo,
    }

    [Test]
    [Category("Medium")]
    public async Task Two_instances_in_different_folders_share_every_part([Values] Setup setup)
    {
        await using var apps = new Applications();
        WebApplication first = await StartSiteAsync(apps, setup, seed: null);
        WebApplication second = await StartSiteAsync(apps, setup, first);
        await Eventually.Async(() => first.OtherInstances() == 1);

        Assert.That(second.Summary().Shared, Is.EqualTo(AllParts));
        Assert.That(await apps.GetAsync(second, "/health"), Is.EqualTo("Healthy"));
        Assert.That(await apps.GetAsync(first, "/count"), Is.EqualTo("1"));
        Assert.That(await apps.GetAsync(second, "/count"), Is.EqualTo("2"));

        string page = await apps.GetAsync(second, "/page");
        await Eventually.Async(async () => page == (page = await apps.GetAsync(second, "/page")));
        await apps.GetAsync(first, "/evict");
        await Eventually.Async(async () => await apps.GetAsync(second, "/page") != page);

        await apps.GetAsync(second, "/value/old");
        await Eventually.Async(async () => await apps.GetAsync(first, "/value") == "old");
        await apps.GetAsync(second, "/value/new");
        await Eventually.Async(async () => await apps.GetAsync(first, "/value") == "new");

        var heard = Channel.CreateUnbounded<string>();
        await using HubConnection client = new HubConnectionBuilder().WithUrl(second.Urls.Single() + "/news").Build();
        client.On<string>("said", text => heard.Writer.TryWrite(text));
        await client.StartAsync();
        Assert.That(await heard.Reader.ReadAsync().AsTask().WaitAsync(Patience.Limit), Is.EqualTo("welcome"));
        await apps.GetAsync(first, "/say/hello");
        Assert.That(await heard.Reader.ReadAsync().AsTask().WaitAsync(Patience.Limit), Is.EqualTo("hello"));

        Assert.That(second.Get<IDistributedCache>() is WrappedCache { Calls: > 0 }, Is.EqualTo($"{setup}".StartsWith("Decorators", StringComparison.Ordinal)));
        Assert.That(apps.Warnings, Is.Empty);
        await client.StopAsync();
        await second.StopAsync().WaitAsync(Patience.Limit);
    }

    [Test]
    public async Task Nothing_is_added_that_the_application_does_not_use()
    {
        await using var apps = new Applications();
        WebApplication app = await apps.StartAsync(Alone);

        Type[] parts = [typeof(IDataProtectionProvider), typeof(IDistributedCache), typeof(HubLifetimeManager<Site.News>), typeof(HybridCache), typeof(IOutputCacheStore)];
        Assert.That(parts.Select(app.Services.GetService), Is.All.Null);
        Assert.That(app.Summary().Describe(1), Is.EqualTo(new[]
        {
            "Gossip shares none of the framework's parts. No other instance is connected so far.",
            "The environment is 'Production', ClusterName is 'Gossip.AspNetCore.Tests', and Application is 'Gossip.AspNetCore.Tests'.",
        }));
    }

    [Test]
    public async Task Sessions_need_no_cache_of_their_own()
    {
        await using var apps = new Applications();
        WebApplication app = await apps.StartAsync(builder => builder.AddGossip().Services.AddSession(), Alone);

        await app.Get<IDistributedCache>().SetStringAsync("key", "value");

        Assert.That(await app.Get<IDistributedCache>().GetStringAsync("key"), Is.EqualTo("value"));
    }

    [Test]
    public async Task What_the_application_has_chosen_stays([Values] bool isLineFirst)
    {
        await using var apps = new Applications();
        var pages = new OwnPages();
        string keys = TemporaryFolder.Create("own-keys");
        string unused = Path.Combine(TemporaryFolder.Create("unused"), "keys");
        IServiceCollection services = new ServiceCollection();
        WebApplication app = await apps.StartAsync(
            builder =>
            {
                _ = isLineFirst ? builder.AddGossip() : null;
                Site.AddParts(services = builder.Services);

                // Neither connects before its first use.
                services.AddStackExchangeRedisCache(options => options.ConnectionMultiplexerFactory = () => throw new AssertionException("Redis was used."));
                services.AddSignalR().AddStackExchangeRedis(options => options.ConnectionFactory = _ => throw new AssertionException("Redis was used."));
                services.AddSingleton<IOutputCacheStore>(pages).AddFusionCache().AsHybridCache();
                services.AddDataProtection().PersistKeysToFileSystem(new DirectoryInfo(keys));
                _ = isLineFirst ? null : builder.AddGossip();
            },
            Alone,
            $"Gossip:KeyFolder={unused}");

        Assert.That(app.Summary().Chosen, Is.EqualTo(AllParts));
        Assert.That(app.Get<IDistributedCache>(), Is.InstanceOf<RedisCache>());
        Assert.That(app.Get<HubLifetimeManager<Site.News>>().GetType().Name, Does.StartWith("Redis"));
        Assert.That(app.Get<HybridCache>().GetType().Name, Does.StartWith("Fusion"));
        Assert.That(app.Get<IOutputCacheStore>(), Is.SameAs(pages));
        Assert.That(Directory.GetFiles(keys, "key-*.xml"), Has.Length.EqualTo(1));
        Assert.That(app.Get<IOptions<DataProtectionOptions>>().Value.ApplicationDiscriminator, Does.StartWith(app.Environment.ContentRootPath));
        Assert.That(Directory.Exists(unused), Is.False);
    }

    [TestCase("LoginKeys", "login keys")]
    [TestCase("Sessions", "sessions")]
    [TestCase("SignalR", "SignalR")]
    [TestCase("HybridCache", "HybridCache")]
    [TestCase("OutputCache", "the output cache")]
    public async Task A_part_that_is_switched_off_is_the_frameworks_own(string name, string part)
    {
        await using var apps = new Applications();
        WebApplication app = apps.Build(builder => Site.AddParts(builder.AddGossip().Services), Alone, $"Gossip:Share:{name}=false");

        object[] services =
        [
            app.Get<IDataProtectionProvider>(), app.Get<IDistributedCache>(), app.Get<HubLifetimeManager<Site.News>>(), app.Get<HybridCache>(), app.Get<IOutputCacheStore>(),
        ];
        Assert.That(services.Select(service => service.GetType().Namespace!.StartsWith("Microsoft", StringComparison.Ordinal)), Is.EqualTo(AllParts.Select(each => each == part)));
        Assert.That(app.Summary().Shared, Is.EqualTo(AllParts.Where(each => each != part)));
        Assert.That(app.Summary().Local, Has.One.EndsWith($"switched off. To share, set Gossip:Share:{name} to true."));
    }

    [Test]
    public async Task Options_in_code_replace_the_configuration_in_any_order()
    {
        await using var apps = new Applications();
        WebApplication app = await apps.StartAsync(
            builder =>
            {
                builder.Services.AddGossip(options => options.NodeName = "from-code").Services.AddDistributedMemoryCache();
                builder.AddGossip();
                builder.AddGossip(options => options.Share.Sessions = false);
            },
            [.. apps.Production(), "Gossip:NodeName=from-settings", "Gossip:Share:Sessions=true", "Gossip:ClusterName=shop"]);

        Assert.That((app.Options().NodeName, app.Options().Label), Is.EqualTo(("from-code", "shop")));
        Assert.That(app.Get<IDistributedCache>(), Is.InstanceOf<MemoryDistributedCache>());
    }

    [Test]
    public async Task Every_keyed_HybridCache_is_shared()
    {
        await using var apps = new Applications();
        WebApplication app = await apps.StartAsync(builder => builder.AddGossip().Services.AddKeyedHybridCache("a").Services.AddKeyedHybridCache("b"), Alone);

        Assert.That(app.Services.GetRequiredKeyedService<HybridCache>("a").GetType().Name, Is.EqualTo("GossipHybridCache"));
        Assert.That(app.Services.GetRequiredKeyedService<HybridCache>("b").GetType().Name, Is.EqualTo("GossipHybridCache"));
    }

    [Test]
    public async Task A_health_check_that_the_application_adds_replaces_ours()
    {
        await using var apps = new Applications();
        WebApplication app = await apps.StartAsync(builder => builder.AddGossip().Services.AddHealthChecks().AddGossip(tags: ["own"]), Alone);

        HealthReport report = await app.Get<HealthCheckService>().CheckHealthAsync();

        Assert.That(report.Entries.Single().Value.Tags.Single(), Is.EqualTo("own"));
    }

    [Test]
    public async Task Caches_work_before_the_start_and_their_changes_reach_the_others()
    {
        await using var apps = new Applications();
        WebApplication first = await StartSiteAsync(apps, Setup.LineFirst, seed: null);
        IDistributedCache there = first.Get<IDistributedCache>();
        await there.SetStringAsync("outdated", "old");
        WebApplication second = apps.Build(builder => Site.AddParts(builder.AddGossip().Services), apps.Production(first));
        IDistributedCache here = second.Get<IDistributedCache>();

        here.SetString("seeded", "early", new DistributedCacheEntryOptions { AbsoluteExpirationRelativeToNow = TimeSpan.FromHours(1) });
        await here.RemoveAsync("outdated");
        await here.RefreshAsync("seeded");
        Assert.That((await here.GetStringAsync("seeded"), here.GetString("outdated")), Is.EqualTo(("early", (string?)null)));
        Assert.That(await second.Get<HybridCache>().GetOrCreateAsync("loaded", _ => ValueTask.FromResult(7)), Is.EqualTo(7));
        await second.StartAsync().WaitAsync(Patience.Limit);

        await Eventually.Async(async () => await there.GetStringAsync("seeded") == "early" && await there.GetAsync("outdated") is null);
        Assert.That(await here.GetStringAsync("seeded"), Is.EqualTo("early"));
    }

    [Test]
    public async Task A_new_instance_reads_no_entry_that_was_invalidated_before([Values] bool usesCacheEarly, [Values("*", "prices")] string tag)
    {
        await using var apps = new Applications();
        WebApplication first = await StartSiteAsync(apps, Setup.LineFirst, seed: null);
        await first.Get<HybridCache>().SetAsync("price", "old", tags: ["prices"]);
        await first.Get<HybridCache>().RemoveByTagAsync(tag);
        WebApplication second = apps.Build(builder => Site.AddParts(builder.AddGossip().Services), apps.Production(first));
        if (usesCacheEarly)
        {
            await ReadAsync("other");
        }

        await second.StartAsync().WaitAsync(Patience.Limit);

        Assert.That(await ReadAsync("price"), Is.EqualTo("new"));

        ValueTask<string> ReadAsync(string key) => second.Get<HybridCache>().GetOrCreateAsync(key, _ => ValueTask.FromResult("new"), tags: ["prices"]);
    }

    private static async Task<WebApplication> StartSiteAsync(Applications apps, Setup setup, WebApplication? seed)
    {
        WebApplication app = apps.Build(
            builder =>
            {
                _ = setup == Setup.LineLast ? null : builder.AddGossip();
                Site.AddParts(builder.Services);
                UseContainer(builder, setup);
                if (setup == Setup.ExplicitCallsToo)
                {
                    AddExplicitly(builder);
                }

                _ = setup is Setup.LineLast or Setup.ExplicitCallsToo ? builder.AddGossip() : null;
            },
            apps.Production(seed));
        Site.Map(app);
        await app.StartAsync().WaitAsync(Patience.Limit);
        return app;
    }

    private static void UseContainer(WebApplicationBuilder builder, Setup setup)
    {
        if (setup is Setup.Lamar or Setup.DecoratorsOfLamar)
        {
            // HybridCache asks for these, and Lamar fails when it tries to create them, also without Gossip.
            builder.Services.AddSingleton(JsonSerializerOptions.Default);
        }

        switch (setup)
        {
            case Setup.Autofac:
                builder.Host.UseServiceProviderFactory(new AutofacServiceProviderFactory());
                break;
            case Setup.Lamar:
                builder.Host.UseLamar();
                break;
            case Setup.Decorators:
                builder.Services.Decorate<IDistributedCache, WrappedCache>().Decorate<IDistributedCache>(inner => new WrappedCache(inner))
                    .Decorate<HybridCache, WrappedHybridCache>().Decorate<IOutputCacheStore, WrappedPages>()
                    .Decorate<IDataProtectionProvider, WrappedProtection>();
                break;
            case Setup.DecoratorsOfAutofac:
                builder.Host.UseServiceProviderFactory(new AutofacServiceProviderFactory(container =>
                {
                    container.RegisterDecorator<WrappedCache, IDistributedCache>();
                    container.RegisterDecorator<WrappedPages, IOutputCacheStore>();
                }));
                break;
            case Setup.DecoratorsOfLamar:
                builder.Host.UseLamar(registry =>
                {
                    registry.For<IDistributedCache>().DecorateAllWith<WrappedCache>();
                    registry.For<IOutputCacheStore>().DecorateAllWith<WrappedPages>();
                });
                break;
        }
    }

    private static void AddExplicitly(WebApplicationBuilder builder)
    {
        GossipBuilder gossip = builder.Services.AddGossip(builder.Configuration.GetSection("Gossip")).AddRateLimiting();
        gossip.Services.AddGossipDistributedCache().AddGossipOutputCache().AddHybridCache().AddGossipInvalidation(includeSet: true);
        gossip.Services.AddDataProtection().SetApplicationName("shop").PersistKeysToGossip(TemporaryFolder.Create("keys"));
        gossip.Services.AddSignalR().AddGossip();
    }

    private sealed class OwnPages : IOutputCacheStore
    {
        public ValueTask EvictByTagAsync(string tag, CancellationToken cancellationToken) => default;

        public ValueTask<byte[]?> GetAsync(string key, CancellationToken cancellationToken) => default;

        public ValueTask SetAsync(string key, byte[] value, string[]? tags, TimeSpan validFor, CancellationToken cancellationToken) => default;
    }
}
