using Microsoft.Extensions.Caching.Hybrid;

namespace Gossip.Caching.Tests;

/// <summary>Two healthy instances, beside an older one that loses half of its packets.</summary>
[Category("Long")]
[Category("Release")]
public sealed class BadMemberTests
{
    [Test]
    public async Task Removals_pass_between_the_healthy_instances()
    {
        await using var hosts = new GossipHosts();
        await hosts.StartHybridCacheAsync();
        HybridCache sender = await hosts.StartHybridCacheAsync();
        HybridCache receiver = await hosts.StartHybridCacheAsync();
        IServiceProvider[] all = [hosts[0].Services, hosts[1].Services, hosts[2].Services];
        await receiver.FillAsync("other");
        hosts.Network.Impair(all, percent: 50);

        for (int round = 0; round < 50; round++)
        {
            await receiver.FillAsync($"price {round}");
            await sender.RemoveAsync($"price {round}");
            await receiver.LosesAsync($"price {round}");
        }

        hosts.Network.Impair(all, percent: 0);
        Assert.That(await receiver.HoldsAsync("other"));
    }
}
