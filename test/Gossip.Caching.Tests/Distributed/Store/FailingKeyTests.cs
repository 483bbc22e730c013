using Gossip.Caching.Distributed;
using Gossip.Caching.Distributed.Store;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Gossip.Caching.Tests.Distributed.Store.StoreHosts;

namespace Gossip.Caching.Tests.Distributed.Store;

/// <summary>Background work beside a key that the store refuses, and beside a store that refuses all.</summary>
[Category("Long")]
internal sealed class FailingKeyTests
{
    private static readonly string[] Keys = [.. Enumerable.Range(0, 200).Select(number => $"session {number}")];

    private readonly StoreHosts _hosts = new();

    [TearDown]
    public async Task StopAsync() => await _hosts.DisposeAsync();

    [Test]
    public async Task A_renewal_that_keeps_failing_is_dropped_and_the_others_go_on()
    {
        IHost host = await _hosts.StartAsync();
        await FromMemoryAsync(host, "bad", "apples", writer: host);
        await Task.WhenAll(Keys.Select(key => host.Cache().SetStringAsync(key, "bread", Session)));
        _hosts.Refuses = (key, _) => key == "bad";

        await Eventually.Async(() => Keys.Prepend("bad").All(key => host.Cache().Get(key) is not null) && Dropped() > 0 && !Keys.Except(host.Store().Read).Any());

        await _hosts.LoggedAsync("1 entries are no longer renewed");
        Assert.That(() => host.Cache().GetAsync("bad"), Throws.TypeOf<IOException>());
    }

    [Test]
    public async Task A_removal_that_fails_leaves_the_move_unfinished_and_the_others_go_on()
    {
        IHost old = await _hosts.StartAsync();
        Array.ForEach([.. Keys, "bad"], key => old.Store().Set(key, [1], Session));
        _hosts.Refuses = (key, isWrite) => key == "bad" && isWrite;

        Task starting = _hosts.StartAsync(CacheStoreRole.None);
        await _hosts.LoggedAsync("1 of the listed entries have failed");
        Assert.That((Keys.Any(_hosts.Listed.ContainsKey), starting.IsCompleted), Is.EqualTo((false, false)));

        _hosts.Refuses = null;
        await starting;
        Assert.That(_hosts.Data.Get("bad"), Is.Null);
    }

    [Test]
    public async Task Entries_stay_in_memory_while_the_store_answers_reads_but_takes_no_writes()
    {
        IHost old = await _hosts.StartAsync(), canary = await _hosts.StartAsync(CacheStoreRole.None);
        await canary.Cache().SetStringAsync("ticket", "ann", Session);
        _hosts.Refuses = (_, isWrite) => isWrite;

        await canary.StopAsync();
        await _hosts.LoggedAsync("cannot be moved");
        Assert.That(await old.Cache().GetStringAsync("ticket"), Is.EqualTo("ann"));

        _hosts.Refuses = null;
        await Eventually.Async(() => _hosts.Data.GetString("ticket") == "ann");
    }

    [Test]
    public async Task While_the_store_is_down_memory_answers_for_all_that_it_holds()
    {
        // The clock crawls, so the lease outlasts a stall of the machine.
        await using var hosts = new CacheHosts();
        IHost host = await hosts.StartAsync(services => services
            .AddSingleton(new StoreClient(_hosts)).AddSingleton<IDistributedCache>(provider => provider.GetRequiredService<StoreClient>())
            .AddGossipDistributedCache(options => options.Store = CacheStoreRole.Behind));
        Task answering = FromMemoryAsync(host, "first", "apples", writer: host);
        while (!answering.IsCompleted)
        {
            hosts.Time.Shift(InvalidationRule.Lease);
            int calls = host.Store().Read.Count(key => key == EpochTracker.Key);
            await Eventually.Async(() => host.Store().Read.Count(key => key == EpochTracker.Key) > calls + 2);
        }

        await answering;
        string[] keys = [.. Enumerable.Range(0, 10_500).Select(number => $"{number}")];
        await Task.WhenAll(keys.Select(key => host.Cache().SetStringAsync(key, "bread", Session)));

        _hosts.IsDown = true;
        await Eventually.Async(() => hosts.Fixture.Log.Entries.Any(entry => entry.Text.Contains("does not answer", StringComparison.Ordinal)));

        Assert.That(keys.Count(key => host.Cache().GetString(key) == "bread"), Is.EqualTo(keys.Length));
    }

    private static long Dropped()
    {
        long dropped = 0;
        using var metrics = new MetricRecorder(
            instrument => instrument.Name == "gossip.cache.renewals.dropped", measurement => dropped += (long)measurement.Value);
        metrics.Observe();
        return dropped;
    }
}
