using Gossip.Caching.Distributed.Store;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using static Gossip.Caching.Tests.Distributed.Store.StoreHosts;

namespace Gossip.Caching.Tests.Distributed.Store;

/// <summary>A backing store that has lost its entries. The explorer of whole instances has the faults that lose nothing.</summary>
[Category("Medium")]
internal sealed class EmptiedStoreTests
{
    private readonly StoreHosts _hosts = new() { Configure = services => services.AddHealthChecks().AddGossip() };

    [TearDown]
    public async Task StopAsync() => await _hosts.DisposeAsync();

    [Test]
    public async Task A_store_that_comes_back_empty_is_logged_and_used_again()
    {
        IHost first = await _hosts.StartAsync();
        IHost second = await _hosts.StartAsync();
        await FromMemoryAsync(second, "cart", "apples", writer: first);

        _hosts.IsDown = true;
        await Eventually.Async(async () => (await first.HealthAsync()).Status == HealthStatus.Degraded);
        await Eventually.Async(async () => (await second.HealthAsync()).Status == HealthStatus.Degraded);
        _hosts.Data.Remove("cart");
        _hosts.Data.Remove(EpochTracker.Key);
        _hosts.IsDown = false;

        await Eventually.Async(() => first.Cache().Get("cart") is null && second.Cache().Get("cart") is null);
        await Eventually.Async(async () => (await second.HealthAsync()).Status == HealthStatus.Healthy);
        await FromMemoryAsync(first, "cart", "bread", writer: second);
        Assert.That(_hosts.Data.GetString("cart"), Is.EqualTo("bread"));
        await Task.WhenAll(first.StopAsync(), second.StopAsync()).WaitAsync(Patience.Limit);
        Assert.That(_hosts.Fixture.Log.Lines, Has.Some.Contains("may have lost its entries"));
    }
}
