using System.Buffers;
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
    public async Task One_warning_is_logged_exactly_if_a_removed_tag_is_missed([Values] bool answersLate, [Values] bool takesBuffers)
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
            .AddSingleton<IDistributedCache>(takesBuffers ? new BufferLevel(level) : level)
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

    /// <summary>The framework reads tags by another method from a cache that takes buffers, as that for Redis does.</summary>
    private sealed class BufferLevel(SecondLevel level) : IBufferDistributedCache
    {
        public async ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default)
        {
            byte[]? value = await level.GetAsync(key, token);
            destination.Write(value);
            return value is not null;
        }

        public ValueTask SetAsync(
            string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
            new(level.SetAsync(key, value.ToArray(), options, token));

        public Task<byte[]?> GetAsync(string key, CancellationToken token = default) => throw new NotSupportedException();

        public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
            level.SetAsync(key, value, options, token);

        public Task RemoveAsync(string key, CancellationToken token = default) => level.RemoveAsync(key, token);

        public Task RefreshAsync(string key, CancellationToken token = default) => throw new NotSupportedException();

        public bool TryGet(string key, IBufferWriter<byte> destination) => throw new NotSupportedException();

        public byte[]? Get(string key) => throw new NotSupportedException();

        public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) =>
            throw new NotSupportedException();

        public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => throw new NotSupportedException();

        public void Remove(string key) => throw new NotSupportedException();

        public void Refresh(string key) => throw new NotSupportedException();
    }
}
