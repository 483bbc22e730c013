using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Checks;

/// <summary>The limit of the in-memory distributed cache, which Gossip replaces.</summary>
public sealed class SizeLimitTests
{
    [TestCase(true, false, 1)]
    [TestCase(true, true, 0)]
    [TestCase(false, false, 0)]
    public async Task A_size_limit_warns_until_the_shared_cache_has_its_own(bool hasSizeLimit, bool hasMaximumMemory, int warnings)
    {
        await using var apps = new Applications();
        string[] settings = hasMaximumMemory ? ["Gossip:DistributedCache:MaximumMemory=4194304"] : [];

        await apps.StartAsync(
            builder => builder.AddGossip().Services
                .AddDistributedMemoryCache(cache => cache.SizeLimit = hasSizeLimit ? 1 << 20 : cache.SizeLimit),
            [.. apps.Production(), .. settings]);

        Assert.That(apps.Warnings, Has.Length.EqualTo(warnings).And.All.Contains("SizeLimit").And.All.Contains("MaximumMemory"));
    }
}
