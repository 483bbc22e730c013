using System.Reflection;
using Gossip.AspNetCore.Tests.Samples;
using Gossip.AspNetCore.Tests.Wiring;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.StackExchangeRedis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Services;

/// <summary>Wrappers around the parts. <see cref="SharingTests"/> has those of Scrutor, Autofac and Lamar.</summary>
public sealed class DecoratorTests
{
    [Test]
    [Category("Medium")]
    public async Task A_wrapper_that_takes_its_cache_by_a_key_is_kept_around_the_shared_one()
    {
        await using var apps = new Applications();
        WebApplication first = await apps.StartAsync(Configure, apps.Production());
        WebApplication second = await apps.StartAsync(Configure, apps.Production(first));

        await first.Get<IDistributedCache>().SetStringAsync("cart", "shoes");

        Assert.That(await second.Get<IDistributedCache>().GetStringAsync("cart"), Is.EqualTo("shoes"));
        Assert.That(second.Get<IDistributedCache>(), Is.InstanceOf<ByKey>());
        Assert.That(apps.Warnings, Is.Empty);

        static void Configure(WebApplicationBuilder builder) => builder.AddGossip().Services
            .AddKeyedSingleton<IDistributedCache, MemoryDistributedCache>("inner").AddSingleton<IDistributedCache, ByKey>();
    }

    [Test]
    [Category("Medium")]
    public async Task The_decorators_of_Scrutor_4_are_kept_around_the_shared_parts()
    {
        Func<IServiceCollection, Type, Type, IServiceCollection> decorate = Assembly
            .LoadFile(Path.Combine(AppContext.BaseDirectory, "Scrutor4", "Scrutor.dll"))
            .GetType("Microsoft.Extensions.DependencyInjection.ServiceCollectionExtensions")!
            .GetMethod("Decorate", [typeof(IServiceCollection), typeof(Type), typeof(Type)])!
            .CreateDelegate<Func<IServiceCollection, Type, Type, IServiceCollection>>();
        await using var apps = new Applications();
        WebApplication first = await apps.StartAsync(Configure, apps.Production());
        WebApplication second = await apps.StartAsync(Configure, apps.Production(first));

        await first.Get<IDistributedCache>().SetStringAsync("cart", "shoes");

        Assert.That(await second.Get<IDistributedCache>().GetStringAsync("cart"), Is.EqualTo("shoes"));
        Assert.That(second.Get<IDistributedCache>(), Is.InstanceOf<WrappedCache>());
        Assert.That(second.Get<HybridCache>(), Is.InstanceOf<WrappedHybridCache>());
        Assert.That(second.Get<IOutputCacheStore>(), Is.InstanceOf<WrappedPages>());
        Assert.That(second.Summary().Chosen, Is.Empty);
        Assert.That(apps.Warnings, Is.Empty);

        void Configure(WebApplicationBuilder builder)
        {
            Site.AddParts(builder.AddGossip().Services);
            decorate(builder.Services, typeof(IDistributedCache), typeof(WrappedCache));
            decorate(builder.Services, typeof(IDistributedCache), typeof(WrappedCache));
            decorate(builder.Services, typeof(HybridCache), typeof(WrappedHybridCache));
            decorate(builder.Services, typeof(IOutputCacheStore), typeof(WrappedPages));
        }
    }

    [Test]
    public async Task A_wrapper_with_its_own_local_cache_gets_a_warning([Values] bool hasFactory, [Values] bool isOn)
    {
        await using var apps = new Applications();
        WebApplication app = await apps.StartAsync(
            builder => _ = hasFactory
                ? builder.AddGossip().Services.AddScoped<IDistributedCache>(provider =>
                    new WrappedCache(Create<MemoryDistributedCache>(provider)))
                : builder.AddGossip().Services.AddSingleton<MemoryDistributedCache>().AddSingleton<IDistributedCache, ByClass>(),
            [.. apps.Production(), $"Gossip:Share:Sessions={isOn}"]);

        for (int request = 0; request < 2; request++)
        {
            using IServiceScope scope = app.Services.CreateScope();
            Assert.That(scope.ServiceProvider.GetRequiredService<IDistributedCache>(), Is.InstanceOf<WrappedCache>());
        }

        Assert.That(
            apps.Warnings, Has.Length.EqualTo(isOn ? 1 : 0).And.All.Match("IDistributedCache is not shared.*wraps.*Gossip:Share:Sessions"));
    }

    [Test]
    public async Task Wrappers_around_the_other_local_parts_get_the_same_warning()
    {
        await using var apps = new Applications();
        WebApplication app = await apps.StartAsync(
            builder =>
            {
                IServiceCollection services = builder.AddGossip().Services;
                Site.AddParts(services);
                Type hybrid = services.Last(service => service.ServiceType == typeof(HybridCache)).ImplementationType!;
                Func<IServiceProvider, object> pages =
                    services.Last(service => service.ServiceType == typeof(IOutputCacheStore)).ImplementationFactory!;
                services.AddSingleton<HybridCache>(provider =>
                    new WrappedHybridCache((HybridCache)ActivatorUtilities.CreateInstance(provider, hybrid)));
                services.AddSingleton<IOutputCacheStore>(provider => new WrappedPages((IOutputCacheStore)pages(provider)));
            },
            apps.Production());

        _ = (app.Get<HybridCache>(), app.Get<IOutputCacheStore>());

        Assert.That(
            apps.Warnings.Select(text => text.Split(" wraps")[0]),
            Is.EqualTo(new[] { "The HybridCache is not shared: WrappedHybridCache", "The IOutputCacheStore is not shared: WrappedPages" }));
    }

    [Test]
    public async Task A_wrapped_Redis_stays_without_a_warning([Values] bool hasScrutor)
    {
        await using var apps = new Applications();
        WebApplication app = await apps.StartAsync(
            builder =>
            {
                IServiceCollection services = builder.AddGossip().Services.AddDistributedMemoryCache().AddStackExchangeRedisCache(
                    options => options.ConnectionMultiplexerFactory = () => throw new NotSupportedException("Redis"));
                _ = hasScrutor
                    ? services.Decorate<IDistributedCache, WrappedCache>()
                    : services.AddSingleton<IDistributedCache>(provider => new WrappedCache(Create<RedisCache>(provider)));
            },
            apps.Production());

        IDistributedCache cache = app.Get<IDistributedCache>();

        await Assert.ThatAsync(() => cache.GetAsync("cart"), Throws.TypeOf<NotSupportedException>().With.Message.EqualTo("Redis"));
        Assert.That(cache, Is.InstanceOf<WrappedCache>());
        Assert.That(app.Summary().Chosen, Does.Contain(nameof(IDistributedCache)));
        Assert.That(apps.Warnings, Is.Empty);
    }

    private static T Create<T>(IServiceProvider provider) => ActivatorUtilities.CreateInstance<T>(provider);

    private sealed class ByKey([FromKeyedServices("inner")] IDistributedCache inner) : WrappedCache(inner);

    private sealed class ByClass(MemoryDistributedCache inner) : WrappedCache(inner);
}
