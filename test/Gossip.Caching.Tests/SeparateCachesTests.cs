using Gossip.Hosting;
using Gossip.Messaging;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.Caching.Tests;

/// <summary>Which caches are connected: those with the same key, in the same application.</summary>
public sealed class SeparateCachesTests
{
    private static readonly object[] Keys = ["prices", 7, DayOfWeek.Monday];

    [TestCaseSource(nameof(Keys))]
    public Task A_keyed_cache_is_connected_with_those_of_the_same_key(object key) => CheckKeyAsync(key);

    [Test]
    public Task A_keyed_cache_can_have_a_key_that_is_longer_than_a_topic() => CheckKeyAsync(new string('k', 2000));

    [Test]
    public async Task A_keyed_cache_keeps_its_own_options()
    {
        await using var hosts = new GossipHosts();
        IHost host = await hosts.StartAsync(services => services.AddKeyedHybridCache("short", options => options.MaximumKeyLength = 3).AddGossipInvalidation());
        HybridCache cache = host.HybridCache("short");

        await cache.FillAsync("abc");
        await cache.GetOrCreateAsync("abcd", _ => ValueTask.FromResult(1));

        Assert.That(await cache.HoldsAsync("abcd"), Is.False);
    }

    [Test]
    public async Task The_cache_without_a_key_is_connected_although_a_keyed_one_follows_it()
    {
        static void Add(IServiceCollection services)
        {
            IHybridCacheBuilder builder = services.AddHybridCache();
            services.AddKeyedHybridCache("later");
            builder.AddGossipInvalidation();
        }

        await using var hosts = new GossipHosts();
        (IHost sender, IHost receiver) = (await hosts.StartAsync(Add), await hosts.StartAsync(Add));
        await receiver.HybridCache().FillAsync("price");

        await sender.HybridCache().RemoveAsync("price");

        await receiver.HybridCache().LosesAsync("price");
    }

    [Test]
    public void A_second_call_and_a_cache_for_any_key_are_refused()
    {
        Assert.That(
            () => new ServiceCollection().AddHybridCache().AddGossipInvalidation().AddGossipInvalidation(),
            Throws.InvalidOperationException.With.Message.Contains("once for each cache"));
        Assert.That(
            () => new ServiceCollection().AddKeyedHybridCache(KeyedService.AnyKey).AddGossipInvalidation(),
            Throws.InvalidOperationException.With.Message.Contains("AnyKey"));
    }

    [Test]
    public async Task The_caches_of_two_applications_stay_apart()
    {
        await using var hosts = new GossipHosts();
        (IHost shop, IHost otherShop) = (await StartAsync("shop"), await StartAsync("shop"));
        (IHost blog, IHost otherBlog) = (await StartAsync("blog"), await StartAsync("blog"));
        foreach (IHost host in new[] { otherShop, blog })
        {
            await host.HybridCache().FillAsync("price");
            await host.FusionCache().FillAsync("price");
        }

        await shop.HybridCache().RemoveAsync("price");
        await shop.FusionCache().RemoveAsync("price");
        await shop.Services.GetRequiredService<Messenger>().FlushAsync();
        await blog.HybridCache().CatchUpWithAsync(otherBlog.HybridCache());
        await blog.FusionCache().CatchUpWithAsync(otherBlog.FusionCache());

        await otherShop.HybridCache().LosesAsync("price");
        await otherShop.FusionCache().LosesAsync("price");
        Assert.That(await blog.HybridCache().HoldsAsync("price"));
        Assert.That(blog.FusionCache().Holds("price"));

        Task<IHost> StartAsync(string application) => hosts.StartAsync(services =>
        {
            services.Configure<GossipHostingOptions>(options => options.Application = application);
            services.AddHybridCache().AddGossipInvalidation();
            services.AddFusionCache().WithGossipBackplane();
        });
    }

    private static async Task CheckKeyAsync(object key)
    {
        void Add(IServiceCollection services)
        {
            services.AddHybridCache().AddGossipInvalidation();
            services.AddKeyedHybridCache(key).AddGossipInvalidation();
            services.AddKeyedHybridCache("other").AddGossipInvalidation();
        }

        await using var hosts = new GossipHosts();
        (IHost sender, IHost receiver) = (await hosts.StartAsync(Add), await hosts.StartAsync(Add));
        await receiver.HybridCache(key).FillAsync("by key", "none");
        await receiver.HybridCache(key).FillAsync("by tag");
        await receiver.HybridCache("other").FillAsync("of the other");
        await receiver.HybridCache().FillAsync("of the default");

        await sender.HybridCache(key).RemoveAsync("by key");
        await sender.HybridCache(key).RemoveByTagAsync("prices");

        await receiver.HybridCache(key).LosesAsync("by key");
        await receiver.HybridCache(key).LosesAsync("by tag");
        await receiver.HybridCache("other").CatchUpWithAsync(sender.HybridCache("other"));
        await receiver.HybridCache().CatchUpWithAsync(sender.HybridCache());
        Assert.That(await receiver.HybridCache("other").HoldsAsync("of the other"));
        Assert.That(await receiver.HybridCache().HoldsAsync("of the default"));
    }
}
