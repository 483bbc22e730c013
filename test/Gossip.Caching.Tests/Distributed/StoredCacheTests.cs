using System.IO.Compression;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Caching.Tests.Distributed;

/// <summary>The files that the cache has written in its folder, in each format.</summary>
internal sealed class StoredCacheTests
{
    [Test]
    public async Task A_file_of_format_4_opens_with_its_long_key_and_large_value()
    {
        string folder = TemporaryFolder.Create("cache");
        string fixture = Path.Combine(Repository.Root, "test/Gossip.CompatibilityTests/Fixtures/map-4/distributed-cache.map.gz");
        await using (var packed = new GZipStream(File.OpenRead(fixture), CompressionMode.Decompress))
        await using (FileStream file = File.Create(Path.Combine(folder, "distributed-cache.map")))
        {
            await packed.CopyToAsync(file);
        }

        await using var hosts = new CacheHosts();
        IDistributedCache cache = (await hosts.StartAsync(services => services.AddGossipDistributedCache(options => options.Folder = folder))).Cache();

        Assert.That((cache.GetString("small"), cache.GetString(new string('k', 1000))), Is.EqualTo(("apples", "bread")));
        Assert.That(cache.Get("large")?.SequenceEqual(Enumerable.Range(0, 1_100_000).Select(number => (byte)(number % 251))), Is.True);
    }
}
