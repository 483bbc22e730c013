using Gossip.AspNetCore.EarlyCaching;
using Gossip.AspNetCore.Tests.CachedValues;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.AspNetCore.Tests.EarlyCaching;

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
    public async Task A_set_gives_way_to_a_removal_on_an_instance_whose_clock_was_corrected()
    {
        await using var apps = new Applications();
        var corrected = new ShiftedTime { Shift = TimeSpan.FromSeconds(-20) };
        WebApplication running = await apps.StartAsync(builder => AddCaches(builder, corrected), apps.Production());
        corrected.Shift = TimeSpan.Zero;
        WebApplication starting = Build(apps, running, TimeProvider.System);
        IDistributedCache here = starting.Get<IDistributedCache>();
        Assert.That(await here.GetAsync("shop"), Is.Null);
        await running.Get<IDistributedCache>().RemoveAsync("shop");
        await here.SetStringAsync("shop", "open");

        await starting.StartAsync().WaitAsync(Patience.Limit);

        Assert.That(await here.GetStringAsync("shop"), Is.Null);
    }

    [Test]
    public async Task A_pause_during_the_check_does_not_hide_a_removal_after_the_miss()
    {
        await using var apps = new Applications();
        var time = new PausedTime();
        WebApplication app = await apps.StartAsync(builder => AddCaches(builder, time), apps.Production());
        var check = new GuessCheck(app.Services, new PausingReader(time), NullLogger.Instance);
        var set = new EarlyChange([1], Expiry: null, Sliding: null) { MissedAt = time.GetTimestamp() };
        await app.Get<IDistributedCache>().RemoveAsync("removed");

        Assert.That(await check.GivesWayAsync("removed", set, CancellationToken.None), Is.True);
        Assert.That(await check.GivesWayAsync("new", set, CancellationToken.None), Is.False);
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
        public TimeSpan Shift { get; set; }

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow() + Shift;
    }

    /// <summary>The system's clock, plus the pauses of the process.</summary>
    private sealed class PausedTime : TimeProvider
    {
        private long _seconds;

        public void PauseForASecond() => Interlocked.Increment(ref _seconds);

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddSeconds(Interlocked.Read(ref _seconds));

        public override long GetTimestamp() => base.GetTimestamp() + (Interlocked.Read(ref _seconds) * TimestampFrequency);
    }

    /// <summary>The process is paused right after each reading of this clock.</summary>
    private sealed class PausingReader(PausedTime time) : TimeProvider
    {
        public override long GetTimestamp()
        {
            long timestamp = time.GetTimestamp();
            time.PauseForASecond();
            return timestamp;
        }
    }
}
