using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Caching.Tests;

public sealed class HybridCacheAllocationTests
{
    private const int Hits = 1000;

    private static readonly string[] Tags = ["prices"];

    [Test]
    public Task A_hit_allocates_no_more_than_without_Gossip() =>
        CompareAsync(cache => cache.GetOrCreateAsync("offer", static _ => ValueTask.FromResult("Coffee")));

    [Test]
    public Task A_hit_with_a_state_and_tags_allocates_no_more_than_without_Gossip() => CompareAsync(cache =>
        cache.GetOrCreateAsync("offer", "Coffee", static (name, _) => ValueTask.FromResult(name), tags: Tags));

    [Test]
    public Task A_state_of_a_value_type_adds_only_its_box() => CompareAsync(
        cache => cache.GetOrCreateAsync("offer", (Id: 1, Name: "Coffee"), static (offer, _) => ValueTask.FromResult(offer.Name)),
        added: 4 * IntPtr.Size);

    private static async Task CompareAsync(Func<HybridCache, ValueTask<string>> read, int added = 0)
    {
        await using var hosts = new GossipHosts();
        await using ServiceProvider plain = new ServiceCollection().AddHybridCache().Services.BuildServiceProvider();
        long without = await MeasureHitAsync(plain.GetRequiredService<HybridCache>(), read);

        long with = await MeasureHitAsync(await hosts.StartHybridCacheAsync(), read);

        Assert.That(with, Is.AtMost(without + added), "the bytes of a hit");
    }

    /// <summary>Returns the median, because the first calls load types, and the memory cache sometimes starts a scan.</summary>
    private static async Task<long> MeasureHitAsync(HybridCache cache, Func<HybridCache, ValueTask<string>> read)
    {
        List<long> bytes = [];
        while (bytes.Count < Hits)
        {
            long before = GC.GetAllocatedBytesForCurrentThread();
            ValueTask<string> reading = read(cache);
            bytes.Add(GC.GetAllocatedBytesForCurrentThread() - before);
            Assert.That(await reading, Is.EqualTo("Coffee"));
        }

        return bytes.Order().ElementAt(Hits / 2);
    }
}
