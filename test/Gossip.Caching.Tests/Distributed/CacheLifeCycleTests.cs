using Gossip.Caching.Distributed;
using Gossip.Messaging;
using Gossip.TestSupport.Hosting;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching.Tests.Distributed;

/// <summary>The cache in hosts that come and go, and at its limits.</summary>
[Category("Medium")]
internal sealed class CacheLifeCycleTests
{
    private static readonly DistributedCacheEntryOptions Session = new() { SlidingExpiration = TimeSpan.FromMinutes(20) };

    private readonly CacheHosts _hosts = new();

    [TearDown]
    public async Task StopAsync() => await _hosts.DisposeAsync();

    [Test]
    public async Task A_new_instance_has_the_entries_when_its_host_has_started()
    {
        IHost old = await _hosts.StartAsync();
        await old.Cache().SetStringAsync("cart", "apples", Session);

        IHost next = await _hosts.StartAsync();
        await old.StopAsync();

        Assert.That(next.Cache().GetString("cart"), Is.EqualTo("apples"));
    }

    [Test]
    public async Task An_instance_that_has_said_goodbye_still_reads_and_writes()
    {
        IHost staying = await _hosts.StartAsync(), leaving = await _hosts.StartAsync();
        await leaving.Cluster().LeaveAsync();
        await Eventually.Async(() => staying.Cluster().Members.Count == 1);

        await staying.Cache().SetStringAsync("cart", "apples", Session);
        Assert.That(await leaving.Cache().GetStringAsync("cart"), Is.EqualTo("apples"));
        await leaving.Cache().SetStringAsync("cart", "bread", Session);
        Assert.That(await staying.Cache().GetStringAsync("cart"), Is.EqualTo("bread"));
    }

    [Test]
    public async Task Entries_survive_a_stop_of_all_instances_only_with_a_folder([Values] bool hasFolder)
    {
        string? folder = hasFolder ? Path.Combine(TemporaryFolder.Create("cache"), "new") : null;
        IHost first = await _hosts.StartAsync(services => services.AddGossipDistributedCache(options => options.Folder = folder));
        await first.Cache().SetStringAsync("cart", "apples", Session);
        await first.Cache().SetStringAsync("offer", "bread", new DistributedCacheEntryOptions { AbsoluteExpirationRelativeToNow = TimeSpan.FromMinutes(5) });
        await first.StopAsync();
        await _hosts.PassAsync(TimeSpan.FromMinutes(10));

        IHost second = await _hosts.StartAsync(services => services.AddGossipDistributedCache(options => options.Folder = folder));

        Assert.That(await second.Cache().GetStringAsync("cart"), Is.EqualTo(hasFolder ? "apples" : null));
        Assert.That(await second.Cache().GetStringAsync("offer"), Is.Null);
    }

    [Test]
    public async Task Instances_that_share_a_folder_can_stop_together()
    {
        string folder = TemporaryFolder.Create("cache");
        string abandoned = Path.Combine(folder, "distributed-cache.map.0123456789abcdef.new");
        await File.WriteAllTextAsync(abandoned, "half");
        File.SetLastWriteTimeUtc(abandoned, DateTime.UtcNow.AddDays(-1));
        IHost[] hosts = [await StartAsync(), await StartAsync(), await StartAsync()];
        await hosts[0].Cache().SetStringAsync("cart", "apples", Session);

        await Task.WhenAll(hosts.Select(host => Task.Run(() => host.StopAsync())));

        Assert.That(Directory.GetFiles(folder).Select(Path.GetExtension).Where(extension =>
            extension is not (".journal" or ".folder" or ".note")), Is.EqualTo([".map"]));
        Assert.That(_hosts.Fixture.Log.Entries.Where(entry => entry.Level > LogLevel.Information && entry.Text.Contains(folder, StringComparison.Ordinal)), Is.Empty);
        Assert.That(await (await StartAsync()).Cache().GetStringAsync("cart"), Is.EqualTo("apples"));
        Assert.That(await (await StartAsync()).Cache().GetStringAsync("cart"), Is.EqualTo("apples"));

        Task<IHost> StartAsync() => _hosts.StartAsync(services => services.AddGossipDistributedCache(options => options.Folder = folder));
    }

    [Test]
    public async Task Applications_in_one_cluster_have_their_own_entries()
    {
        IHost shop = await _hosts.StartAsync(application: "shop"), billing = await _hosts.StartAsync(application: "billing");
        await shop.Cache().SetStringAsync("key", "of the shop");

        IHost second = await _hosts.StartAsync(application: "shop");

        Assert.That(await second.Cache().GetStringAsync("key"), Is.EqualTo("of the shop"));
        Assert.That(await billing.Cache().GetStringAsync("key"), Is.Null);
    }

    [Test]
    public async Task At_the_memory_limit_cached_data_goes_and_sessions_stay()
    {
        IHost host = await _hosts.StartAsync(services => services.AddGossipDistributedCache(options => options.MaximumMemory = 1 << 20));
        await host.Cache().SetStringAsync("session", "apples", Session);

        for (int page = 0; page < 300; page++)
        {
            await host.Cache().SetAsync($"page {page}", new byte[10_000]);
        }

        Assert.That(await host.Cache().GetStringAsync("session"), Is.EqualTo("apples"));
        Assert.That(await host.Cache().GetAsync("page 0"), Is.Null);
        Assert.That(await host.Cache().GetAsync("page 299"), Is.Not.Null);
        Assert.That(host.CacheStatistics().Bytes, Is.LessThanOrEqualTo(1 << 20));
        Assert.That(host.CacheStatistics().Evicted, Is.EqualTo(301 - host.CacheStatistics().Entries));
    }

    [Test]
    public void A_read_before_the_start_throws_and_reports_no_miss()
    {
        IHost host = _hosts.Fixture.Build(services =>
        {
            _hosts.Add(services);
            services.Configure<GossipDistributedCacheOptions>(options => options.CatchUpTimeout = TimeSpan.FromMilliseconds(1));
        });

        Assert.That(() => host.Cache().Get("cart"), Throws.TypeOf<MapBehindException>());
        Assert.That(() => host.Cache().GetAsync("cart"), Throws.TypeOf<MapBehindException>());
    }

    [Test]
    public async Task HybridCache_takes_a_value_that_another_instance_has_loaded()
    {
        IHost first = await _hosts.StartAsync(services => services.AddHybridCache().AddGossipInvalidation());
        IHost second = await _hosts.StartAsync(services => services.AddHybridCache().AddGossipInvalidation());

        await Hybrid(first).SetAsync("price", 1);
        Assert.That(await Hybrid(second).GetOrCreateAsync("price", _ => ValueTask.FromResult(2)), Is.EqualTo(1));

        await Hybrid(first).RemoveAsync("price");
        await Eventually.Async(async () => await Hybrid(second).GetOrCreateAsync("price", _ => ValueTask.FromResult(3)) == 3);
    }

    [Test]
    public async Task HybridCache_works_with_a_key_that_is_too_long_for_a_map()
    {
        HybridCache cache = Hybrid(await _hosts.StartAsync(services => services.AddHybridCache()));
        string key = new('k', 1000);

        Assert.That(await cache.GetOrCreateAsync(key, _ => ValueTask.FromResult(1)), Is.EqualTo(1));
        await cache.SetAsync(key, 2);
        await cache.RemoveAsync(key);
    }

    private static HybridCache Hybrid(IHost host) => host.Services.GetRequiredService<HybridCache>();
}
