using Gossip.AspNetCore.Tests.CachedValues;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests;

/// <summary>Before the start, the cache guesses that it has no entry. A set that follows such a miss overwrites nothing.</summary>
[Category("Medium")]
public sealed class GuessedMissTests
{
    [Test]
    public async Task Only_a_set_after_a_miss_gives_way_and_that_is_logged_once([Values(0, 20, -20)] int secondsAhead)
    {
        await using var apps = new Applications();
        WebApplication running = await apps.StartAsync(AddCaches, apps.Production());
        WebApplication starting = Build(apps, running, new ShiftedTime { Shift = TimeSpan.FromSeconds(secondsAhead) });
        IDistributedCache there = running.Get<IDistributedCache>();
        IDistributedCache here = starting.Get<IDistributedCache>();
        string longKey = new('k', 1000);
        Array.ForEach(["live", "set twice", "expired", "unread", "removed here", "replaced"], key => there.SetString(key, "theirs"));
        string[] missed = ["live", "set twice", "expired", "removed there", longKey, "new", "removed here", "replaced"];

        Assert.That(missed.Select(here.Get), Is.All.Null);
        Array.ForEach(["removed there", longKey], there.Remove);
        await here.RemoveAsync("replaced");
        Array.ForEach([.. missed, "unread", "set twice"], key => here.SetString(key, "mine"));
        await here.SetStringAsync("expired", "mine", options: new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromTicks(1) });
        await here.RemoveAsync("removed here");
        await starting.StartAsync().WaitAsync(Patience.Limit);

        foreach (IDistributedCache cache in new[] { here, there })
        {
            Assert.That(new[] { "live", "set twice", "expired" }.Select(cache.GetString), Is.All.EqualTo("theirs"));
            Assert.That(new[] { "removed there", longKey, "removed here" }.Select(cache.GetString), Is.All.Null);
            Assert.That(new[] { "new", "unread", "replaced" }.Select(cache.GetString), Is.All.EqualTo("mine"));
        }

        Assert.That(apps.Log.Lines, Has.One.Contains("it followed a miss"));
    }

    [Test]
    public async Task A_set_gives_way_to_a_snapshot_but_not_to_an_earlier_removal()
    {
        await using var apps = new Applications();
        string[] settings = apps.Production();
        WebApplication before = await apps.StartAsync(AddCaches, settings);
        await before.Get<IDistributedCache>().SetStringAsync("shop", "closed");
        await before.Get<IDistributedCache>().RemoveAsync("cafe");
        await before.StopAsync().WaitAsync(Patience.Limit);
        WebApplication after = apps.Build(builder => AddCaches(builder, new ShiftedTime { Shift = TimeSpan.FromSeconds(20) }), settings);
        IDistributedCache cache = after.Get<IDistributedCache>();
        string[] keys = ["shop", "cafe"];

        Array.ForEach(keys, key => cache.SetString(key, cache.GetString(key) ?? "open"));
        await after.StartAsync().WaitAsync(Patience.Limit);

        Assert.That(keys.Select(cache.GetString), Is.EqualTo(new[] { "closed", "open" }));
    }

    [Test]
    public async Task An_early_fill_of_HybridCache_gives_way_and_a_change_holds()
    {
        await using var apps = new Applications();
        WebApplication running = await apps.StartAsync(AddCaches, apps.Production());
        WebApplication starting = Build(apps, running, TimeProvider.System);
        await starting.LoadAsync("loaded", "mine");
        await starting.Cache().SetAsync("filled", await starting.FindAsync<string>("filled") ?? "mine");
        await starting.Cache().SetAsync("changed", await starting.LoadAsync("changed", "mine") + ", changed");
        await starting.Cache().SetAsync("null", await starting.LoadAsync<string?>("null", null) ?? "mine");
        string[] keys = ["null", "loaded", "filled", "changed"];
        await Task.WhenAll(keys.Select(key => running.Cache().SetAsync(key, "theirs").AsTask()));

        await starting.StartAsync().WaitAsync(Patience.Limit);

        await running.CatchUpWithAsync(starting);
        Assert.That(await FindAllAsync(running), Is.EqualTo(new[] { "theirs", "theirs", "theirs", "mine, changed" }));
        Assert.That(await FindAllAsync(starting), Has.None.EqualTo("mine"));

        Task<string?[]> FindAllAsync(WebApplication app) => Task.WhenAll(keys.Select(key => app.FindAsync<string>(key).AsTask()));
    }

    private static WebApplication Build(Applications apps, WebApplication seed, TimeProvider time) =>
        apps.Build(builder => AddCaches(builder, time), apps.Production(seed));

    private static void AddCaches(WebApplicationBuilder builder) => AddCaches(builder, TimeProvider.System);

    private static void AddCaches(WebApplicationBuilder builder, TimeProvider time) => builder.AddGossip().Services
        .Configure<GossipOptions>(node => node.TimeProvider = time).AddDistributedMemoryCache().AddHybridCache();

    private sealed class ShiftedTime : TimeProvider
    {
        public TimeSpan Shift { get; init; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;
    }
}
