using Gossip.Caching.Distributed;
using Gossip.Messaging;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.CachedValues;

/// <summary>Changes that do not reach the second level, mostly those of an instance that has none.</summary>
[Category("Medium")]
public sealed class WorkerTests
{
    [Test]
    public async Task A_change_by_a_worker_holds_for_a_site_that_starts_later([Values("remove", "set", "tag")] string change)
    {
        await using var apps = new Applications();
        WebApplication site = await apps.StartCacheAsync();
        WebApplication worker = await apps.StartCacheAsync(site, hasLevel: false);
        await site.Cache().SetAsync("price", 10, tags: ["prices"]);
        await site.Cache().SetAsync("stock", 3);
        IDistributedCache level = site.Get<IDistributedCache>();

        await (change switch
        {
            "remove" => worker.Cache().RemoveAsync("price"),
            "set" => worker.Cache().SetAsync("price", 12),
            _ => worker.Cache().RemoveByTagAsync("prices"),
        });

        await site.CatchUpWithAsync(worker);
        Assert.That(await site.FindAsync<int>("price"), Is.Zero);
        await Eventually.Async(() => change == "tag" ? level.Get("__MSFT_HCT__prices") is not null : level.Get("price") is null);
        WebApplication later = await apps.StartCacheAsync(site);
        Assert.That(await later.FindAsync<int>("price"), Is.Zero);
        Assert.That(await level.GetAsync("stock"), Is.Not.Null);
    }

    [Test]
    public async Task A_removal_by_a_worker_removes_the_value_of_a_build_that_has_stopped()
    {
        await using var apps = new Applications();
        WebApplication site = await apps.StartCacheAsync(build: 2);
        WebApplication old = await apps.StartCacheAsync(site, build: 1);
        await old.Cache().SetAsync("price", 10);
        await old.StopAsync().WaitAsync(Patience.Limit);
        WebApplication worker = await apps.StartCacheAsync(site, hasLevel: false, build: 2);
        Assert.That(site.Get<IDistributedCache>().Get("price"), Is.Not.Null);

        await worker.Cache().RemoveAsync("price");

        await Eventually.Async(() => site.Get<IDistributedCache>().Get("price") is null);
    }

    [Test]
    public async Task A_change_that_the_added_second_level_refuses_still_holds([Values] bool isCancelled)
    {
        await using var apps = new Applications();
        WebApplication first = await apps.StartCacheAsync(configure: Limit);
        WebApplication second = await apps.StartCacheAsync(first, configure: Limit);
        await first.Cache().SetAsync("text", "old");

        Task change = isCancelled
            ? first.Cache().RemoveAsync("text", new CancellationToken(canceled: true)).AsTask()
            : first.Cache().SetAsync("text", new string('x', 2000)).AsTask();
        await change.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await second.CatchUpWithAsync(first);

        Assert.That(await second.FindAsync<string>("text"), Is.Null);
        Assert.That(await first.FindAsync<string>("text"), Is.Not.EqualTo("old"));

        static void Limit(IServiceCollection services) =>
            services.Configure<GossipDistributedCacheOptions>(cache => cache.MaximumValueLength = 1000);
    }

    [Test]
    public async Task A_worker_has_no_copy_of_the_distributed_cache_and_so_no_vote()
    {
        await using var apps = new Applications();
        WebApplication site = await apps.StartCacheAsync();
        WebApplication worker = await apps.StartCacheAsync(site, hasLevel: false);

        await worker.Cache().RemoveAsync("price");

        Assert.That(worker.Get<Messenger>().GetStatistics().MapDetails, Is.Empty);
    }
}
