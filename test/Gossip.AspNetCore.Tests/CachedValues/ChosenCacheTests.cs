using System.Buffers;
using System.Runtime.CompilerServices;
using Gossip.AspNetCore.CachedValues;
using Gossip.AspNetCore.EarlyCaching;
using Gossip.Caching.Distributed;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Tests.CachedValues;

/// <summary>The application calls <c>AddGossipDistributedCache</c> beside <c>builder.AddGossip()</c>.</summary>
[Category("Medium")]
public sealed class ChosenCacheTests
{
    [Test]
    public async Task A_write_before_the_start_reaches_the_other_instances([Values] bool isFirst, [Values] bool isDecorated)
    {
        await using var apps = new Applications();
        WebApplication running = await apps.StartAsync(Configure, apps.Production());
        WebApplication starting = apps.Build(Configure, apps.Production(running));

        await starting.Get<IDistributedCache>().SetStringAsync("shop", "open");
        Assert.That(await starting.Get<IDistributedCache>().GetStringAsync("shop"), Is.EqualTo("open"));
        await starting.StartAsync().WaitAsync(Patience.Limit);

        Assert.That(await running.Get<IDistributedCache>().GetStringAsync("shop"), Is.EqualTo("open"));

        void Configure(WebApplicationBuilder builder)
        {
            AddCaches(builder, isFirst);
            if (isDecorated)
            {
                builder.Services.Decorate<IDistributedCache, WrappedCache>();
            }
        }
    }

    [Test]
    public async Task An_early_fill_gives_way_and_an_early_change_holds()
    {
        await using var apps = new Applications();
        WebApplication running = await apps.StartAsync(AddCaches, apps.Production());
        WebApplication starting = apps.Build(AddCaches, apps.Production(running));
        await running.Cache().SetAsync("filled", "theirs");
        await running.Cache().SetAsync("changed", "theirs");

        await starting.Cache().SetAsync("filled", await starting.FindAsync<string>("filled") ?? "mine");
        await starting.Cache().SetAsync("changed", await starting.LoadAsync("changed", "mine") + ", changed");
        await starting.StartAsync().WaitAsync(Patience.Limit);

        Assert.That(await starting.FindAsync<string>("filled"), Is.Not.EqualTo("mine"));
        Assert.That(await running.Get<IDistributedCache>().GetStringAsync("filled"), Does.Contain("theirs"));
        Assert.That(await running.Get<IDistributedCache>().GetStringAsync("changed"), Does.Contain("mine, changed"));
    }

    [Test]
    public async Task Reads_that_miss_before_the_start_are_logged_once()
    {
        await using var apps = new Applications();
        WebApplication app = apps.Build(AddCaches, apps.Production());
        IDistributedCache cache = app.Get<IDistributedCache>();
        await cache.SetStringAsync("shop", "open");
        Assert.That(await cache.GetStringAsync("shop"), Is.EqualTo("open"));
        Assert.That(apps.Warnings, Has.None.Contains("came too early"));

        Assert.That(await cache.GetAsync("mode"), Is.Null);
        Assert.That(cache.Get("theme"), Is.Null);
        await app.StartAsync().WaitAsync(Patience.Limit);

        Assert.That(apps.Warnings, Has.One.Contains("came too early"));
    }

    /// <summary>If that read failed, a <see cref="HybridCache"/> that is created early would take all values for invalidated.</summary>
    [Test]
    public async Task An_early_read_of_the_tag_for_all_values_waits_for_the_start()
    {
        await using var apps = new Applications();
        WebApplication running = await apps.StartAsync(AddCaches, apps.Production());
        await running.Cache().RemoveByTagAsync("*");
        WebApplication starting = apps.Build(AddCaches, apps.Production(running));

        Task<byte[]?> reading = starting.Get<IDistributedCache>().GetAsync("__MSFT_HCT__*");
        await starting.StartAsync().WaitAsync(Patience.Limit);

        Assert.That(await reading.WaitAsync(Patience.Limit), Has.Length.EqualTo(sizeof(long)));
    }

    [Test]
    public async Task An_immutable_value_whose_copy_differs_stays_local([Values] bool isFirst)
    {
        await using var apps = new Applications();
        WebApplication first = await apps.StartAsync(builder => AddCaches(builder, isFirst), apps.Production());
        WebApplication second = await apps.StartAsync(builder => AddCaches(builder, isFirst), apps.Production(first));
        await first.Cache().SetAsync("tariff", Tariff.Of(0));

        await first.Cache().SetAsync("tariff", Tariff.Of(42));

        Assert.That(await second.FindAsync<Tariff>("tariff"), Is.Null);
        Assert.That(apps.Warnings, Has.One.Contains("differs in Rate"));
    }

    [Test]
    public async Task Builds_share_a_value_that_cannot_be_compared_without_a_stamp()
    {
        await using var apps = new Applications();
        WebApplication first = await apps.StartCacheAsync(build: 1, configure: Configure);
        WebApplication next = await apps.StartCacheAsync(first, build: 2, configure: Configure);

        await first.Cache().SetAsync("pair", Pair.Of(7));

        Pair found = await next.FindAsync<Pair>("pair");
        Assert.That(found[1], Is.EqualTo(7));
        Assert.That(ValueStamp.Read(await next.Get<IDistributedCache>().GetAsync("pair")), Is.Null);
        Assert.That(apps.Warnings, Is.Empty);

        static void Configure(IServiceCollection services) =>
            services.AddGossipDistributedCache().AddHybridCache().AddSerializer(new PairSerializer());
    }

    [Test]
    public void What_cannot_be_compared_hides_no_other_difference()
    {
        Assert.That(CopyComparer.FindDifference((1, Pair.Of(1)), (2, Pair.Of(1)), InDoubt.Equal), Does.Contain("differs"));
        Assert.That(CopyComparer.FindDifferenceNatively((1, 2), (1, 0), InDoubt.Equal), Does.Contain("differs"));
        Assert.That(CopyComparer.FindDifferenceNatively(Tariff.Of(1), Tariff.Of(1), InDoubt.Equal), Is.Null);
    }

    [Test]
    public async Task A_backing_store_answers_before_the_start_and_gets_every_value()
    {
        await using var apps = new Applications();
        var store = new WrappedCache(new MemoryDistributedCache(Options.Create(new MemoryDistributedCacheOptions())));
        await store.SetStringAsync("shop", "open");
        WebApplication app = apps.Build(
            builder =>
            {
                builder.Services.AddSingleton<IDistributedCache>(store);
                builder.Services.PostConfigure<GossipDistributedCacheOptions>(options => options.Store = CacheStoreRole.Shared);
                AddCaches(builder);
            },
            apps.Production());

        Assert.That(await app.Get<IDistributedCache>().GetStringAsync("shop"), Is.EqualTo("open"));
        await app.StartAsync().WaitAsync(Patience.Limit);
        await app.Cache().SetAsync("tariff", Tariff.Of(42));

        Assert.That((await store.GetAsync("tariff"))![..^2].AsSpan().EndsWith("""{"Rate":42}"""u8));
    }

    [Test]
    public async Task The_cache_of_a_named_cluster_is_left_as_it_is()
    {
        await using var apps = new Applications();

        WebApplication app = apps.Build(
            builder => builder.AddGossip().Services.AddGossipDistributedCache(cluster: "other").AddHybridCache(), apps.Production());

        Assert.That(app.Get<IDistributedCache>(), Is.Not.InstanceOf<EarlyCache>());
    }

    private static void AddCaches(WebApplicationBuilder builder) => AddCaches(builder, isFirst: false);

    private static void AddCaches(WebApplicationBuilder builder, bool isFirst)
    {
        if (isFirst)
        {
            builder.Services.AddGossipDistributedCache().AddHybridCache();
            builder.AddGossip();
        }
        else
        {
            builder.AddGossip().Services.AddGossipDistributedCache().AddHybridCache();
        }
    }

    /// <summary>Reflection does not show its second item.</summary>
    [InlineArray(2)]
    private struct Pair
    {
        private byte _first;

        public static Pair Of(byte second)
        {
            Pair pair = default;
            pair[1] = second;
            return pair;
        }
    }

    private sealed class PairSerializer : IHybridCacheSerializer<Pair>
    {
        public Pair Deserialize(ReadOnlySequence<byte> source) => Pair.Of(source.ToArray().Single());

        public void Serialize(Pair value, IBufferWriter<byte> target) => target.Write([value[1]]);
    }
}
