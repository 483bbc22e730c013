using Gossip.Caching.Hybrid;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching.Tests;

/// <summary>These also run with the lowest version of the framework's cache, which has the race, and with the newest.</summary>
public sealed class HybridCacheTagRaceTests
{
    private static readonly string[] Keys = ["tea", "milk"];

    [Test]
    public async Task One_warning_is_logged_exactly_if_a_removed_tag_is_missed([Values] bool answersLate)
    {
        var level = new SecondLevel();
        using var log = new RecordedLog();
        await using var hosts = new GossipHosts();
        await using ServiceProvider earlier =
            new ServiceCollection().AddSingleton<IDistributedCache>(level).AddHybridCache().Services.BuildServiceProvider();
        HybridCache first = earlier.GetRequiredService<HybridCache>();
        foreach (string key in Keys)
        {
            await first.SetAsync(key, "old", tags: [key]);
            await first.RemoveByTagAsync(key);
        }

        IHost host = await hosts.StartAsync(services => services
            .AddLogging(logging => logging.AddProvider(log))
            .AddSingleton<IDistributedCache>(level)
            .AddHybridCache().AddGossipInvalidation());
        HybridCache second = host.Services.GetRequiredService<HybridCache>();
        var answer = new TaskCompletionSource();
        level.AfterRead = key => answersLate && !Keys.Contains(key) ? answer.Task : Task.CompletedTask;
        Task<string>[] reads =
            [.. Keys.Select(key => second.GetOrCreateAsync(key, _ => ValueTask.FromResult("new"), tags: [key]).AsTask())];
        answer.SetResult();

        bool isMissed = (await Task.WhenAll(reads)).Contains("old");
        string[] warnings = [.. log.Entries.Where(entry => entry is { Id: 182, Level: LogLevel.Warning }).Select(entry => entry.Text)];
        Assert.That(isMissed, Is.EqualTo(answersLate && FrameworkCheck.PackageVersion == "10.0.0"));
        Assert.That(warnings, Has.Length.EqualTo(isMissed ? 1 : 0).And.All.Contains("10.0.0").And.All.Contains("10.11.0"));
    }
}
