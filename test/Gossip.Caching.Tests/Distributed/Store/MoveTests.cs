using Gossip.Caching.Distributed;
using Gossip.Caching.Distributed.Store;
using Gossip.Messaging;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Gossip.Caching.Tests.Distributed.Store.StoreHosts;

namespace Gossip.Caching.Tests.Distributed.Store;

/// <summary>The entries move between the store and memory as instances without a store come and go.</summary>
[Category("Long")]
internal sealed class MoveTests
{
    private readonly StoreHosts _hosts = new();

    [TearDown]
    public async Task StopAsync() => await _hosts.DisposeAsync();

    [Test]
    public async Task Entries_move_out_and_back_with_their_expiries_and_no_logout_returns([Values(CacheStoreRole.Behind, CacheStoreRole.Shared)] CacheStoreRole role)
    {
        IHost old = await _hosts.StartAsync(role);
        old.Store().SetString("idle", "apples", new() { SlidingExpiration = TimeSpan.FromMinutes(20), AbsoluteExpirationRelativeToNow = TimeSpan.FromHours(2) });
        old.Store().Set("large", new byte[1_500_000], new());
        await old.Cache().SetStringAsync("ticket", "ann", Session);

        IHost canary = await _hosts.StartAsync(CacheStoreRole.None);
        Assert.That(_hosts.Listed.Keys, Has.Count.EqualTo(2).And.One.EqualTo(EpochTracker.Key).And.One.StartsWith(MoveMarker.Prefix));
        Assert.That(canary.Cache().GetString("ticket"), Is.EqualTo("ann"));
        await canary.Cache().RemoveAsync("ticket");
        await old.Cache().SetStringAsync("cart", "bread", Session);
        Assert.That((old.Cache().GetString("ticket"), canary.Cache().GetString("cart")), Is.EqualTo(((string?)null, "bread")));

        await canary.StopAsync();
        await _hosts.LoggedAsync("Moved 3 entries of the distributed cache to the store");

        Assert.That(new[] { "idle", "cart", "ticket" }.Select(key => _hosts.Data.GetString(key)), Is.EqualTo(["apples", "bread", null]));
        Assert.That((_hosts.Data.Get("large")?.Length, _hosts.Listed["large"].AbsoluteExpirationRelativeToNow), Is.EqualTo(((int?)1_500_000, (TimeSpan?)null)));
        Assert.That(_hosts.Listed["idle"].SlidingExpiration, Is.EqualTo(TimeSpan.FromMinutes(20)));
        Assert.That(_hosts.Listed["idle"].AbsoluteExpirationRelativeToNow, Is.InRange(TimeSpan.FromHours(1.5), TimeSpan.FromHours(2)));
    }

    /// <summary>A full cache evicts only the values that are older than a record together with it.</summary>
    [Test]
    public async Task The_records_of_removed_tags_are_copied_after_all_values()
    {
        string[] values = [.. Enumerable.Range(0, 100).Select(number => $"price {number}")];
        string[] keys = [.. values, .. values.Select(value => StoredKeys.RemovedTag + value)];
        IHost old = await _hosts.StartAsync();
        Array.ForEach(keys, key => old.Store().Set(key, new byte[8], new()));
        ReplicatedMap<ReadOnlyMemory<byte>> map = old.Services.GetRequiredKeyedService<CacheParts>("").Memory.Map;
        int earlyRecords = 0;
        _hosts.Refuses = (key, isWrite) =>
        {
            bool isRecord = !isWrite && key.StartsWith(StoredKeys.RemovedTag, StringComparison.Ordinal);
            Interlocked.Add(ref earlyRecords, isRecord && !values.All(map.ContainsKey) ? 1 : 0);
            return false;
        };

        IHost next = await _hosts.StartAsync(CacheStoreRole.None);

        Assert.That(earlyRecords, Is.Zero);
        Assert.That(keys.Select(next.Cache().Get), Has.None.Null);
    }

    [Test]
    public async Task A_write_that_a_move_overtakes_ends_up_in_memory_alone()
    {
        IHost old = await _hosts.StartAsync();
        TaskCompletionSource held = new(TaskCreationOptions.RunContinuationsAsynchronously), released = new(TaskCreationOptions.RunContinuationsAsynchronously);
        old.Store().AroundWrite = async write =>
        {
            held.TrySetResult();
            await released.Task;
            write();
        };
        Task writing = old.Cache().SetStringAsync("cart", "apples", Session);
        await held.Task.WaitAsync(Patience.Limit);

        IHost next = await _hosts.StartAsync(CacheStoreRole.None);
        released.SetResult();
        await writing;

        Assert.That((next.Cache().GetString("cart"), _hosts.Data.GetString("cart")), Is.EqualTo(("apples", (string?)null)));
    }

    [Test]
    public async Task A_write_holds_if_the_entries_leave_the_store_and_return_before_it_ends()
    {
        IHost old = await _hosts.StartAsync();
        await old.Cache().SetStringAsync("cart", "pears", Session);
        var held = new TaskCompletionSource<Action>(TaskCreationOptions.RunContinuationsAsynchronously);
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        old.Store().AroundWrite = write =>
        {
            old.Store().AroundWrite = null;
            held.SetResult(write);
            return released.Task;
        };
        Task writing = old.Cache().SetStringAsync("cart", "apples", Session);
        Action arrive = await held.Task.WaitAsync(Patience.Limit);

        IHost canary = await _hosts.StartAsync(CacheStoreRole.None);
        arrive();
        await canary.StopAsync();
        await _hosts.LoggedAsync("entries of the distributed cache to the store");
        released.SetResult();
        await writing;

        Assert.That((old.Cache().GetString("cart"), _hosts.Data.GetString("cart")), Is.EqualTo(("apples", "apples")));
    }

    [Test]
    public async Task A_store_that_may_have_keys_of_others_keeps_them_and_the_way_back_asks([Values] bool isDeclaredLater)
    {
        IHost old = await _hosts.StartAsync(configure: options => options.OwnsStore = false);
        old.Store().SetString("blog:cart", "books", Session);
        await old.Cache().SetStringAsync("ticket", "ann", Session);
        IHost canary = await _hosts.StartAsync(CacheStoreRole.None);
        Assert.That((canary.Cache().GetString("ticket"), _hosts.Data.GetString("blog:cart")), Is.EqualTo(("ann", "books")));
        await canary.Cache().RemoveAsync("ticket");
        old.Store().SetString("blog:cart", "pens", Session);

        await canary.StopAsync();
        await _hosts.LoggedAsync("fresh prefix");
        await old.Cache().SetStringAsync("cart", "bread", Session);
        Assert.That((old.Cache().GetString("ticket") ?? _hosts.Data.GetString("cart"), _hosts.Data.GetString("blog:cart")), Is.EqualTo(((string?)null, "pens")));

        await using var freshPrefix = new StoreHosts();
        _hosts.NextStore = isDeclaredLater ? null : freshPrefix;
        IHost next = await _hosts.StartAsync(configure: options => options.OwnsStore = isDeclaredLater);
        await old.StopAsync();
        await _hosts.LoggedAsync("entries of the distributed cache to the store");
        Assert.That((next.Cache().GetString("ticket") ?? next.Store().GetString("ticket"), next.Store().GetString("cart")), Is.EqualTo(((string?)null, "bread")));
    }

    [TestCase("no list", "cannot list its entries")]
    [TestCase("wrong prefix", "has not listed the key 'gossip-notice-1'")]
    [TestCase("little memory", "They do not fit")]
    public async Task If_the_entries_cannot_move_the_store_keeps_them_and_the_newcomer_says_why(string fault, string message)
    {
        IHost old = await _hosts.StartAsync(configure: Configure);
        string[] keys = [.. Enumerable.Range(0, 200).Select(number => $"cart {number}")];
        Array.ForEach(keys, key => old.Store().Set(key, new byte[10_000], Session));
        using var giveUp = new CancellationTokenSource();

        Task starting = _hosts.Build(CacheStoreRole.None, configure: Configure).StartAsync(giveUp.Token);

        await Eventually.Async(() => _hosts.Fixture.Log.Entries.Any(entry => entry.Text.StartsWith("This instance has no store", StringComparison.Ordinal) && entry.Text.Contains(message, StringComparison.Ordinal)));
        await old.Cache().SetStringAsync("later", "bread", Session);
        Assert.That(keys.Append("later").Select(_hosts.Data.Get), Is.All.Not.Null);
        Assert.That(starting.IsCompleted, Is.False);
        await giveUp.CancelAsync();
        await starting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        void Configure(GossipDistributedCacheOptions options)
        {
            options.MaximumMemory = fault == "little memory" ? 1 << 20 : options.MaximumMemory;
            options.ListStore = fault switch
            {
                "no list" => null,
                "wrong prefix" => (_, _) => AsyncEnumerable.Empty<KeyValuePair<string, DistributedCacheEntryOptions>>(),
                _ => options.ListStore,
            };
        }
    }
}
