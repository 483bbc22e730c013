using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.CachedValues;

/// <summary>The warning about instances that keep dropping each other's values.</summary>
[Category("Medium")]
public sealed class FillTests
{
    private const int Requests = 30;

    [TestCase(false, 1, false)]
    [TestCase(false, 1, true)]
    [TestCase(true, 2, false)]
    public async Task Setting_after_each_miss_warns_once_on_each_instance(bool hasLevel, int builds, bool readsByFactory)
    {
        await using var apps = new Applications();

        await TakeTurnsAsync(apps, hasLevel, builds, async (app, _) =>
        {
            string? token = readsByFactory ? await app.LoadAsync<string?>("secret key", null) : await app.FindAsync<string>("secret key");
            if (token is null)
            {
                await app.Cache().SetAsync("secret key", "token");
            }
        });

        Assert.That(apps.Warnings, Has.Length.EqualTo(2).And.All.Contains("SetAsync").And.All.Contains("GetOrCreateAsync"));
        Assert.That(apps.Warnings, Has.None.Contains("secret key"));
    }

    [TestCase(HybridCacheEntryFlags.None)]
    [TestCase(HybridCacheEntryFlags.DisableLocalCacheWrite | HybridCacheEntryFlags.DisableDistributedCacheWrite)]
    public async Task Setting_what_the_factory_has_just_loaded_warns_too(HybridCacheEntryFlags flags)
    {
        await using var apps = new Applications();

        await TakeTurnsAsync(apps, hasLevel: false, builds: 1, async (app, _) =>
        {
            string token = await app.Cache().GetOrCreateAsync(
                "token", _ => ValueTask.FromResult($"{Guid.NewGuid()}"), new HybridCacheEntryOptions { Flags = flags });
            await app.Cache().SetAsync("token", token);
        });

        Assert.That(apps.Warnings, Has.Length.EqualTo(2).And.All.Contains("SetAsync"));
    }

    [Test]
    public async Task Filling_an_expiring_key_through_a_common_second_level_is_quiet()
    {
        await using var apps = new Applications();

        await TakeTurnsAsync(apps, hasLevel: true, builds: 1, async (app, other) =>
        {
            // The value has expired, both miss it, and this instance is faster.
            await app.Cache().RemoveAsync("token");
            await other.CatchUpWithAsync(app);
            await other.FindAsync<string>("token");
            await app.FindAsync<string>("token");
            await app.Cache().SetAsync("token", "first");
            await other.CatchUpWithAsync(app);
            await other.Cache().SetAsync("token", "second");
            await app.CatchUpWithAsync(other);
            Assert.That(await app.FindAsync<string>("token"), Is.EqualTo("second"));
        });

        Assert.That(apps.Warnings, Is.Empty);
    }

    [Test]
    public async Task Real_changes_in_turn_are_quiet()
    {
        await using var apps = new Applications();

        await TakeTurnsAsync(apps, hasLevel: false, builds: 1, async (app, _) =>
            await app.Cache().SetAsync("count", await app.LoadAsync("count", 1) + 1));

        Assert.That(apps.Warnings, Is.Empty);
    }

    [Test]
    public async Task Filling_a_key_that_another_instance_keeps_removing_is_quiet()
    {
        await using var apps = new Applications();

        await TakeTurnsAsync(apps, hasLevel: false, builds: 1, async (app, other) =>
        {
            Assert.That(await app.FindAsync<string>("token"), Is.Null);
            await app.Cache().SetAsync("token", "value");
            await other.CatchUpWithAsync(app);
            await other.Cache().RemoveAsync("token");
            await Eventually.Async(() => !app.Services.GetRequiredService<IMemoryCache>().TryGetValue("token", out _));
        });

        Assert.That(apps.Warnings, Is.Empty);
    }

    private static async Task TakeTurnsAsync(
        Applications apps, bool hasLevel, int builds, Func<WebApplication, WebApplication, Task> request)
    {
        WebApplication first = await apps.StartCacheAsync(hasLevel: hasLevel);
        WebApplication[] both = [first, await apps.StartCacheAsync(first, hasLevel, builds)];
        for (int i = 0; i < Requests; i++)
        {
            (WebApplication app, WebApplication other) = (both[i % 2], both[1 - (i % 2)]);
            await request(app, other);
            await other.CatchUpWithAsync(app);
        }
    }
}
