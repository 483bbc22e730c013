using System.Buffers;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using ImmutableObjectAttribute = System.ComponentModel.ImmutableObjectAttribute;

namespace Gossip.AspNetCore.Tests.CachedValues;

/// <summary>An immutable object travels only if its copy equals it.</summary>
[Category("Medium")]
public sealed class ImmutableValueTests
{
    [Test]
    public async Task An_object_that_a_serializer_changes_stays_local_with_one_warning([Values] bool isConnected)
    {
        await using var apps = new Applications();
        WebApplication first = await apps.StartAsync(Configure, apps.Production());
        WebApplication second = await apps.StartAsync(Configure, apps.Production(first));

        await first.Cache().SetAsync("tariff", Tariff.Of(12));
        await first.Cache().SetAsync("other tariff", Tariff.Of(13));
        await first.Cache().SetAsync("rules", Rules.Of(3));
        await first.Cache().SetAsync("point", new Point(4));

        Assert.That(apps.Warnings, Has.Length.EqualTo(3).And.All.Contains("[JsonConstructor]"));
        Assert.That(apps.Warnings[0], Does.Contain(nameof(Tariff)).And.Contain("differs in Rate"));
        Assert.That(apps.Warnings[1], Does.Contain(nameof(Rules)).And.Contain(nameof(NotSupportedException)));
        Assert.That((await second.LoadAsync("tariff", Tariff.Of(12))).Rate, Is.EqualTo(12));
        Assert.That((await second.LoadAsync("rules", Rules.Of(3))).Count, Is.EqualTo(3));
        Assert.That((await second.LoadAsync("point", new Point(4))).Twice(), Is.EqualTo(8));

        void Configure(WebApplicationBuilder builder) =>
            builder.AddGossip(options => options.Share.HybridCache = isConnected).Services.AddDistributedMemoryCache().AddHybridCache();
    }

    [Test]
    public async Task Setting_an_object_that_stays_local_removes_the_former_value_everywhere()
    {
        await using var apps = new Applications();
        WebApplication first = await apps.StartCacheAsync();
        WebApplication second = await apps.StartCacheAsync(first);
        await first.Cache().SetAsync("tariff", Tariff.Of(0));
        await second.CatchUpWithAsync(first);
        Assert.That(await second.FindAsync<Tariff>("tariff"), Is.Not.Null, "this value equals its copy");
        var changed = Tariff.Of(12);

        await first.Cache().SetAsync("tariff", changed);

        Assert.That(await first.Get<IDistributedCache>().GetAsync("tariff"), Is.Null);
        await second.CatchUpWithAsync(first);
        Assert.That(await second.FindAsync<Tariff>("tariff"), Is.Null);
        Assert.That(await first.FindAsync<Tariff>("tariff"), Is.SameAs(changed));
    }

    [Test]
    public async Task Values_that_equal_their_copies_travel_without_a_warning()
    {
        await using var apps = new Applications();
        WebApplication first = await apps.StartCacheAsync(configure: AddSerializer);
        WebApplication second = await apps.StartCacheAsync(first, configure: AddSerializer);

        Assert.That(await SendAsync("text"), Is.EqualTo("text"));
        Assert.That(await SendAsync<decimal?>(1.5m), Is.EqualTo(1.5m));
        Assert.That(await SendAsync(new List<int> { 1 }), Is.EqualTo([1]));
        Assert.That((await SendAsync(new Offer("shoes", [10, 12])))?.Prices, Is.EqualTo([10, 12]));
        Assert.That((await SendAsync(Tariff.Of(12)))?.Rate, Is.EqualTo(12), "the application's serializer restores it");
        Assert.That(apps.Warnings, Is.Empty);

        static void AddSerializer(IServiceCollection services) => services.AddHybridCache().AddSerializer(new TariffSerializer());

        async Task<T?> SendAsync<T>(T value)
        {
            await first.Cache().SetAsync($"{typeof(T)}", value);
            return await second.FindAsync<T>($"{typeof(T)}");
        }
    }

    [Test]
    public async Task A_second_level_that_the_application_has_chosen_gets_the_plain_bytes()
    {
        await using var apps = new Applications();
        var own = new WrappedCache(new MemoryDistributedCache(Options.Create(new MemoryDistributedCacheOptions())));
        WebApplication app = await apps.StartCacheAsync(configure: services => services
            .AddKeyedSingleton<IDistributedCache>("own", own).AddHybridCache(options => options.DistributedCacheServiceKey = "own"));

        await app.Cache().SetAsync("tariff", Tariff.Of(12));

        Assert.That(own.Get("tariff")![..^2].AsSpan().EndsWith("""{"Rate":12}"""u8));
        Assert.That(apps.Warnings, Is.Empty);
    }

    [Test]
    public async Task An_object_whose_options_keep_it_local_causes_no_warning()
    {
        await using var apps = new Applications();
        WebApplication app = await apps.StartCacheAsync();

        await app.Cache().SetAsync("tariff", Tariff.Of(12), new() { Flags = HybridCacheEntryFlags.DisableDistributedCache });

        Assert.That((await app.FindAsync<Tariff>("tariff"))?.Rate, Is.EqualTo(12));
        Assert.That(apps.Warnings, Is.Empty);
    }

    /// <summary>The framework takes a struct without references for immutable.</summary>
    private readonly struct Point(int x)
    {
        public int Twice() => 2 * x;
    }

    [ImmutableObject(true)]
    private sealed record Offer(string Name, IReadOnlyList<int> Prices);

    [ImmutableObject(true)]
    private sealed class Rules
    {
        private Rules(int count) => Count = count;

        public int Count { get; }

        public static Rules Of(int count) => new(count);
    }

    private sealed class TariffSerializer : IHybridCacheSerializer<Tariff>
    {
        public Tariff Deserialize(ReadOnlySequence<byte> source) => Tariff.Of(source.ToArray().Single());

        public void Serialize(Tariff value, IBufferWriter<byte> target) => target.Write([(byte)value.Rate]);
    }
}
