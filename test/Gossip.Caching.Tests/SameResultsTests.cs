using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using ZiggyCreatures.Caching.Fusion;

namespace Gossip.Caching.Tests;

/// <summary>Every operation, with every kind of argument, ends as it does in the same cache without Gossip.</summary>
[TestFixture("no second level")]
[TestFixture("a second level")]
[TestFixture("a second level that is down")]
public sealed class SameResultsTests(string level)
{
    [Test]
    public async Task A_HybridCache_returns_and_throws_the_same_as_without_Gossip()
    {
        await using var hosts = new GossipHosts();
        await using ServiceProvider plain = AddHybridCache(new ServiceCollection()).Services.BuildServiceProvider();
        IHost connected = await hosts.StartAsync(services => AddHybridCache(services).AddGossipInvalidation(includeSet: true));

        IReadOnlyList<string> expected = await UseAsync(plain.GetRequiredService<HybridCache>());

        Assert.That(await UseAsync(connected.Services.GetRequiredService<HybridCache>()), Is.EqualTo(expected));
        Assert.That(expected, Has.Some.Contains(nameof(ArgumentNullException)).And.Some.EqualTo("read: 1").And.Some.EqualTo("read: 2"));
    }

    [Test]
    public async Task A_FusionCache_returns_and_throws_the_same_as_without_Gossip()
    {
        await using var hosts = new GossipHosts();
        await using ServiceProvider plain = AddFusionCache(new ServiceCollection()).Services.BuildServiceProvider();
        IHost connected = await hosts.StartAsync(services => AddFusionCache(services).WithGossipBackplane());

        IReadOnlyList<string> expected = await UseAsync(plain.GetRequiredService<IFusionCache>());

        Assert.That(await UseAsync(connected.Services.GetRequiredService<IFusionCache>()), Is.EqualTo(expected));
        Assert.That(expected, Has.Some.Contains(nameof(ArgumentNullException)).And.Some.EqualTo("read: 1").And.Some.EqualTo("read: 2"));
    }

    private static async Task<IReadOnlyList<string>> UseAsync(HybridCache cache)
    {
        var outcomes = new Outcomes();
        foreach ((string name, CancellationToken token) in Outcomes.Arguments)
        {
            outcomes.Begin(name, token);
            await ChangeAsync("load", async () => await cache.GetOrCreateAsync(name, _ => ValueTask.FromResult(3), cancellationToken: token));
            await ChangeAsync("load with tags", async () =>
                await cache.GetOrCreateAsync("tagged", _ => ValueTask.FromResult(3), tags: Once(name), cancellationToken: token));
            await ChangeAsync("failing load", async () => await cache.GetOrCreateAsync<int>($"{name}!", _ => throw new FormatException(), cancellationToken: token));
            await ChangeAsync("set", () => cache.SetAsync(name, 3, cancellationToken: token));
            await ChangeAsync("set with tags", () => cache.SetAsync("tagged", 3, tags: [name, name], cancellationToken: token));
            await ChangeAsync("remove", () => cache.RemoveAsync(name, token));
            await ChangeAsync("remove several", () => cache.RemoveAsync([name, name], token));
            await ChangeAsync("remove none", () => cache.RemoveAsync((IEnumerable<string>)null!, token));
            await ChangeAsync("remove a tag", () => cache.RemoveByTagAsync(name, token));
            await ChangeAsync("remove tags", () => cache.RemoveByTagAsync([name, "all"], token));
            await ChangeAsync("remove no tags", () => cache.RemoveByTagAsync([], token));

            async Task ChangeAsync(string call, Func<ValueTask> change)
            {
                await outcomes.AddAsync("fill", () => cache.SetAsync(name, 1, tags: ["all", "price"]));
                await outcomes.AddAsync(call, change);
                await outcomes.AddAsync("read", () => cache.GetOrCreateAsync(name, _ => ValueTask.FromResult(2)));
            }
        }

        return outcomes.Lines;
    }

    private static async Task<IReadOnlyList<string>> UseAsync(IFusionCache cache)
    {
        var outcomes = new Outcomes();

        // FusionCache keeps the time of a clearing under the tag "*", and reads it only while it has no backplane.
        foreach ((string name, CancellationToken token) in Outcomes.Arguments.Where(argument => argument.Name != "*"))
        {
            outcomes.Begin(name, token);
            await ChangeAsync("load", async () => await cache.GetOrSetAsync(name, _ => Task.FromResult(3), token: token));
            await ChangeAsync("failing load", async () => await cache.GetOrSetAsync<int>($"{name}!", _ => throw new FormatException(), token: token));
            await ChangeAsync("try", async () => await cache.TryGetAsync<int>(name, token: token));
            await ChangeAsync("set", () => cache.SetAsync(name, 3, token: token));
            await ChangeAsync("set with tags", () => cache.SetAsync("tagged", 3, tags: [name, name], token: token));
            await ChangeAsync("remove", () => cache.RemoveAsync(name, token: token));
            await ChangeAsync("expire", () => cache.ExpireAsync(name, token: token));
            await ChangeAsync("remove a tag", () => cache.RemoveByTagAsync(name, token: token));
            await ChangeAsync("remove tags", () => cache.RemoveByTagAsync([name, "all"], token: token));
            await ChangeAsync("clear", () => cache.ClearAsync());

            // With any backplane, a cancelled clearing takes effect in memory. Without one it does so only if there is no second level.
            await outcomes.AddAsync("clear with the token", () => cache.ClearAsync(token: token));
            await ChangeAsync("remove synchronously", () =>
            {
                cache.Remove(name, token: token);
                return default;
            });

            async Task ChangeAsync(string call, Func<ValueTask> change)
            {
                await outcomes.AddAsync("fill", () => cache.SetAsync(name, 1, tags: ["all", "price"]));
                await outcomes.AddAsync(call, change);
                await outcomes.AddAsync("read", () => cache.GetOrSetAsync(name, _ => Task.FromResult(2)));
            }
        }

        return outcomes.Lines;
    }

    /// <summary>Returns a sequence that is empty at its second pass.</summary>
    private static IEnumerable<string> Once(string tag)
    {
        var tags = new Queue<string>([tag]);
        return Take();

        IEnumerable<string> Take()
        {
            while (tags.TryDequeue(out string? next))
            {
                yield return next;
            }
        }
    }

    private IHybridCacheBuilder AddHybridCache(IServiceCollection services) => AddSecondLevel(services).AddHybridCache();

    private IFusionCacheBuilder AddFusionCache(IServiceCollection services) => AddSecondLevel(services).AddFusionCache()
        .WithOptions(options => options.EnableAutoRecovery = false)
        .WithDefaultEntryOptions(options => options.Duration = FusionInstances.Lifetime)
        .WithSystemTextJsonSerializer()
        .TryWithRegisteredDistributedCache();

    private IServiceCollection AddSecondLevel(IServiceCollection services) => level == "no second level"
        ? services
        : services.AddSingleton<IDistributedCache>(new SecondLevel { IsDown = level == "a second level that is down" });
}
