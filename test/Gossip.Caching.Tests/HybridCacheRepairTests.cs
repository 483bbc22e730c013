using Gossip.TestSupport.Hosting;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching.Tests;

/// <summary>A change that has not reached the second level is applied there by the instances that have one.</summary>
public sealed class HybridCacheRepairTests
{
    [Test]
    public async Task An_old_entry_is_a_miss_while_its_removal_hangs([Values] bool isSet)
    {
        var (level, removing) = (new SecondLevel(), new Gate());
        await using var hosts = new GossipHosts();
        (HybridCache site, HybridCache worker) = (await hosts.StartHybridCacheAsync(level), await hosts.StartHybridCacheAsync());
        await site.SetAsync("price", 10);
        level.BeforeWrite = _ => removing.PassAsync();

        await (isSet ? worker.SetAsync("price", 12) : worker.RemoveAsync("price"));
        await removing.Reached;
        await site.CatchUpWithAsync(worker);

        Assert.That(await FindAsync(site, "price"), Is.Zero);
        removing.Open();
        await Eventually.Async(() => level.Get("price") is null);
    }

    [Test]
    public async Task A_repair_that_the_second_level_fails_is_logged_and_repeated()
    {
        using var log = new RecordedLog();
        var level = new SecondLevel();
        await using var hosts = new GossipHosts();
        IHost host = await hosts.StartAsync(services => services
            .AddSingleton<ILoggerProvider>(log).AddSingleton<IDistributedCache>(level).AddHybridCache().AddGossipInvalidation());
        await host.HybridCache().SetAsync("price", 10);
        level.IsDown = true;

        await (await hosts.StartHybridCacheAsync()).RemoveAsync("price");
        await Eventually.Async(() => log.Entries.Any(entry => entry is { Id: 130, Level: LogLevel.Warning }));
        level.IsDown = false;

        await Eventually.Async(() => level.Get("price") is null);
    }

    [Test]
    public async Task A_repair_leaves_the_applications_own_entry_and_a_later_removal_of_a_tag()
    {
        var level = new SecondLevel();
        await using var hosts = new GossipHosts();
        (HybridCache site, HybridCache worker) = (await hosts.StartHybridCacheAsync(level), await hosts.StartHybridCacheAsync());
        byte[] future = BitConverter.GetBytes(DateTime.MaxValue.Ticks);
        level.SetString("price", "an entry of the application itself");
        level.Set("__MSFT_HCT__prices", future);
        await site.SetAsync("last", 1);

        await worker.RemoveAsync("price");
        await worker.RemoveByTagAsync("prices");
        await worker.RemoveAsync("last");

        await Eventually.Async(() => level.Get("last") is null);
        Assert.That(level.Get("price"), Is.Not.Null);
        Assert.That(level.Get("__MSFT_HCT__prices"), Is.EqualTo(future));
    }

    [Test]
    public async Task More_repairs_than_fit_into_memory_invalidate_all_entries()
    {
        var (level, reading) = (new SecondLevel(), new Gate());
        await using var hosts = new GossipHosts();
        (HybridCache site, HybridCache worker) = (await hosts.StartHybridCacheAsync(level), await hosts.StartHybridCacheAsync());
        await site.SetAsync("price", 10);
        level.AfterRead = key => key.StartsWith('x') ? reading.PassAsync() : Task.CompletedTask;

        await worker.RemoveAsync(Enumerable.Range(0, 9).Select(number => $"{new string('x', 1 << 20)}{number}"));
        await site.CatchUpWithAsync(worker);

        Assert.That(await FindAsync(site, "price"), Is.Zero);
        reading.Open();
        await Eventually.Async(() => level.Get("__MSFT_HCT__*") is not null);
    }

    private static async Task<int> FindAsync(HybridCache cache, string key) =>
        await cache.GetOrCreateAsync(key, _ => ValueTask.FromResult(0), new() { Flags = HybridCacheEntryFlags.DisableUnderlyingData });
}
