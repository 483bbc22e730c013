using Gossip.Caching.Distributed;
using Gossip.Caching.Tests.Distributed.Store;
using Gossip.Messaging;
using Gossip.TestSupport.Hosting;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using static Gossip.Caching.Tests.Distributed.Store.StoreHosts;

namespace Gossip.Caching.Tests.Distributed.Migration;

/// <summary>An instance without the store has started alone, and then meets those that have one.</summary>
[Category("Long")]
internal sealed class LoneInstanceTests
{
    private const string Tag = "__MSFT_HCT__";

    private static readonly string LongKey = new('k', 600);

    private readonly StoreHosts _hosts = new();

    [TearDown]
    public async Task StopAsync() => await _hosts.DisposeAsync();

    [Test]
    public async Task Its_keys_become_logged_misses_and_no_other_key_does([Values] bool hasMovedBefore)
    {
        IHost old = await StartWithEntriesAsync("ticket", "cart", LongKey, "large", "other");
        IHost lone = await _hosts.StartAsync(CacheStoreRole.None, joins: false);
        await lone.Cache().RemoveAsync("ticket");
        await lone.Cache().RemoveAsync(LongKey);
        lone.Cache().SetString("cart", "pears", Session);
        await lone.Cache().SetAsync("large", new byte[1_500_000], Session);
        if (hasMovedBefore)
        {
            await _hosts.StartBesideAsync(old, CacheStoreRole.None);
        }

        await MeetAsync(lone, old);
        await _hosts.LoggedAsync("4 entries of the distributed cache, such as sessions, are removed");
        await Eventually.Async(() => Read(lone, "other") == "old" && Read(old, "ticket", "cart", LongKey, "large") == "");

        Assert.That(Read(lone, "ticket", "cart", LongKey, "large"), Is.Empty);
        Assert.That(Read(old, "other"), Is.EqualTo("old"));
    }

    [Test]
    public async Task A_write_from_after_the_move_is_kept()
    {
        IHost old = await StartWithEntriesAsync("ticket", "cart");
        IHost lone = await _hosts.StartAsync(CacheStoreRole.None, joins: false);
        await lone.Cache().RemoveAsync("ticket");
        await _hosts.StartBesideAsync(old, CacheStoreRole.None);
        await lone.Cache().SetStringAsync("cart", "pears", Session);

        await MeetAsync(lone, old);
        await _hosts.LoggedAsync("1 entries of the distributed cache, such as sessions, are removed");

        await Eventually.Async(() => Read(old, "ticket", "cart") == "pears");
    }

    [Test]
    public async Task Two_refused_moves_remove_its_keys_once_and_no_others()
    {
        _hosts.Refuses = (key, isWrite) => key == "unreadable" && !isWrite;
        IHost old = await StartWithEntriesAsync("ticket", "other", "unreadable");
        IHost lone = await _hosts.StartAsync(CacheStoreRole.None, joins: false);
        await lone.Cache().RemoveAsync("ticket");

        await MeetAsync(lone, old);
        await _hosts.LoggedAsync("of the listed entries have failed");
        Assert.That(_hosts.Data.GetString("ticket"), Is.Null);
        Assert.That(lone.Services.GetRequiredService<Messenger>().NotReadyReason, Is.Not.Null);
        await old.Cache().SetStringAsync("ticket", "new", Session);

        // A new migrator tries again without a pause.
        IHost next = await _hosts.StartAsync();
        await old.StopAsync();
        await Eventually.Async(() => CountLogged("The entries of the distributed cache cannot be moved. 1 of the listed") == 2);

        Assert.That(Read(next, "ticket", "other"), Is.EqualTo("newold"));
        Assert.That(CountLogged("are removed"), Is.EqualTo(1));
    }

    [Test]
    public async Task Out_and_back_and_out_again_loses_no_other_key()
    {
        IHost old = await StartWithEntriesAsync("ticket", "other");
        IHost lone = await _hosts.StartAsync(CacheStoreRole.None, joins: false);
        await lone.Cache().RemoveAsync("ticket");
        await MeetAsync(lone, old);
        await Eventually.Async(() => Read(lone, "other") == "old");
        await lone.Cache().SetStringAsync("ticket", "new", Session);

        await lone.StopAsync();
        await _hosts.LoggedAsync("Moved 2 entries of the distributed cache to the store");
        IHost next = await _hosts.StartAsync(CacheStoreRole.None);

        Assert.That(Read(next, "ticket", "other"), Is.EqualTo("newold"));
        Assert.That(CountLogged("are removed"), Is.EqualTo(1));
    }

    [Test]
    public async Task The_record_of_a_removed_tag_keeps_the_later_time([Values] bool hasMovedBefore)
    {
        IHost old = await StartWithEntriesAsync("other");
        IHost lone = await _hosts.StartAsync(CacheStoreRole.None, joins: false);
        await lone.Cache().SetAsync($"{Tag}prices", BitConverter.GetBytes(20L), Session);
        await lone.Cache().SetAsync($"{Tag}stock", BitConverter.GetBytes(10L), Session);
        await old.Cache().SetAsync($"{Tag}prices", BitConverter.GetBytes(15L), Session);
        await old.Cache().SetAsync($"{Tag}stock", BitConverter.GetBytes(30L), Session);
        if (hasMovedBefore)
        {
            await _hosts.StartBesideAsync(old, CacheStoreRole.None);
        }

        await MeetAsync(lone, old);

        await Eventually.Async(() => Read(lone, "other") == "old" && (TimeOf("prices"), TimeOf("stock")) == (20, 30));
        Assert.That(CountLogged("are removed"), Is.Zero);

        long TimeOf(string tag) => BitConverter.ToInt64(lone.Cache().Get(Tag + tag) ?? new byte[8]);
    }

    [Test]
    public async Task Keys_that_it_has_forgotten_are_reported_and_the_store_is_not_cleared()
    {
        IHost old = await StartWithEntriesAsync("other");
        IHost lone = await _hosts.StartAsync(CacheStoreRole.None, joins: false, options => options.MaximumMemory = 1 << 20);
        await Task.WhenAll(Enumerable.Range(0, 1000).Select(number => lone.Cache().RemoveAsync($"ticket {number}")));

        await MeetAsync(lone, old);

        await _hosts.LoggedAsync("has changed more keys than it can remember");
        await Eventually.Async(() => Read(lone, "other") == "old");
    }

    [Test]
    public async Task An_added_store_takes_all_entries_of_the_instances_without_one()
    {
        IHost bare = await _hosts.StartAsync(CacheStoreRole.None);
        await bare.Cache().SetStringAsync("cart", "pears", Session);
        _hosts.Data.SetString("ticket", "from an earlier time");
        await bare.Cache().RemoveAsync("ticket");

        IHost next = await _hosts.StartAsync();
        await Eventually.Async(() => _hosts.Data.Get("ticket") is null);
        await bare.StopAsync();
        await _hosts.LoggedAsync("Moved 1 entries of the distributed cache to the store");

        Assert.That(Read(next, "ticket", "cart"), Is.EqualTo("pears"));
        Assert.That(CountLogged("are removed"), Is.Zero);
    }

    private static Task<JoinResult> MeetAsync(IHost lone, IHost other) =>
        lone.Cluster().JoinAsync([$"{other.Cluster().LocalMember.EndPoint}"]);

    private static string Read(IHost host, params string[] keys) => string.Concat(keys.Select(host.Cache().GetString));

    private async Task<IHost> StartWithEntriesAsync(params string[] keys)
    {
        IHost host = await _hosts.StartAsync();
        Array.ForEach(keys, key => host.Store().SetString(key, "old", Session));
        return host;
    }

    private int CountLogged(string text) => _hosts.Fixture.Log.Lines.Count(line => line.Contains(text, StringComparison.Ordinal));
}
