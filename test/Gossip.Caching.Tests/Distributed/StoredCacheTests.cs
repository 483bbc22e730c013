using System.IO.Compression;
using Gossip.Caching.Distributed;
using Gossip.Caching.Tests.Distributed.Store;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Caching.Tests.Distributed;

/// <summary>The files that the cache has written in its folder, in each format.</summary>
internal sealed class StoredCacheTests
{
    [Test]
    public async Task A_file_of_format_4_opens_with_its_long_key_and_large_value()
    {
        string folder = await UnpackFormat4Async();

        await using var hosts = new CacheHosts();
        IDistributedCache cache = (await hosts.StartAsync(services => services.AddGossipDistributedCache(options => options.Folder = folder))).Cache();

        Assert.That((cache.GetString("small"), cache.GetString(new string('k', 1000))), Is.EqualTo(("apples", "bread")));
        Assert.That(cache.Get("large")?.SequenceEqual(Enumerable.Range(0, 1_100_000).Select(number => (byte)(number % 251))), Is.True);
        Assert.That(Directory.GetFiles(folder, "*.map"), Is.Empty);
    }

    [Test]
    public async Task A_file_of_format_4_moves_to_a_shared_store()
    {
        string folder = await UnpackFormat4Async();
        await using var store = new StoreHosts();

        await store.StartAsync(CacheStoreRole.Shared, configure: options => options.Folder = folder);

        await Eventually.Async(() => store.Data.GetString("small") == "apples");
    }

    [Test]
    public async Task A_file_of_format_5_opens_with_its_journal()
    {
        string folder = TemporaryFolder.Create("cache");
        Array.ForEach(FilesOf("map-5"), file => File.Copy(file, Path.Combine(folder, Path.GetFileName(file))));

        await using var hosts = new CacheHosts();
        IDistributedCache cache = (await hosts.StartAsync(services => services.AddGossipDistributedCache(options => options.Folder = folder), "shop")).Cache();

        Assert.That(new[] { "cart", "ticket", "order" }.Select(cache.GetString), Is.EqualTo(["apples", null, "paid"]));
    }

    [Test]
    public async Task A_journal_of_format_2_opens_unless_the_registry_has_a_later_epoch([Values("current", "later")] string epoch)
    {
        string folder = SaveTests.Copy(PathOf("journal-2")), registry = SaveTests.Copy(PathOf($"epoch-1/{epoch}"));

        await using var hosts = new CacheHosts();
        IDistributedCache cache = (await hosts.StartAsync(
            services => services.AddGossipDistributedCache(options => options.Folder = folder).AddGossip().ConfigureHosting(options => options.Registry = registry), "shop")).Cache();

        Assert.That(new[] { "cart", "ticket", "order" }.Select(cache.GetString), epoch == "later" ? Is.All.Null : Is.EqualTo(["apples", null, "paid"]));
    }

    [Test]
    public async Task A_store_with_the_mark_of_format_1_does_not_answer([Values] bool isDownAtStart)
    {
        await using var store = new StoreHosts { IsDown = isDownAtStart };
        Array.ForEach(FilesOf("left-1"), file => store.Data.Set(Path.GetFileName(file), File.ReadAllBytes(file)));
        store.Data.SetString("ticket", "ann");

        await using var hosts = new CacheHosts();
        IDistributedCache cache = (await hosts.StartAsync(
            services => services.AddSingleton<IDistributedCache>(new StoreClient(store)).AddGossipDistributedCache(options => options.Store = CacheStoreRole.Behind), "shop")).Cache();
        store.IsDown = false;

        Assert.That(cache.GetString("ticket") ?? await cache.GetStringAsync("ticket"), Is.Null);
    }

    [Test]
    public void A_record_of_entries_in_format_2_names_its_instance() =>
        Assert.That(LossRecord.ReadInstance(File.ReadAllBytes(PathOf("record-2/content"))), Is.EqualTo(0x0807060504030201));

    [Test]
    public async Task A_record_of_entries_makes_an_empty_start_report_the_loss([Values(1, 2)] int format)
    {
        string registry = TemporaryFolder.Create("registry");
        byte[] content = format == 1 ? [] : await File.ReadAllBytesAsync(PathOf("record-2/content"));
        await using var hosts = new CacheHosts();
        IHost host = hosts.Fixture.Build(services =>
        {
            hosts.Add(services);
            services.AddGossip().ConfigureHosting(options => options.Registry = registry);
        });
        await host.Services.GetRequiredKeyedService<CacheParts>("").MemoryRecord!.Registry.AddAsync(content);

        await hosts.StartAsync(host);

        await Eventually.Async(() => hosts.Fixture.Log.Entries.Any(entry => entry.Text.Contains("were lost", StringComparison.Ordinal)));
    }

    private static async Task<string> UnpackFormat4Async()
    {
        string folder = TemporaryFolder.Create("cache");
        string fixture = Path.Combine(Repository.Root, "test/Gossip.CompatibilityTests/Fixtures/map-4/distributed-cache.map.gz");
        await using (var packed = new GZipStream(File.OpenRead(fixture), CompressionMode.Decompress))
        await using (FileStream file = File.Create(Path.Combine(folder, "distributed-cache.map")))
        {
            await packed.CopyToAsync(file);
        }

        return folder;
    }

    private static string[] FilesOf(string fixture) => Directory.GetFiles(PathOf(fixture));

    private static string PathOf(string fixture) => Path.Combine(Repository.Root, "test/Gossip.CompatibilityTests/Fixtures", fixture);
}
