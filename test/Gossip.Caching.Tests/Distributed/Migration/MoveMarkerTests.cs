using Gossip.Caching.Distributed;
using Gossip.Caching.Distributed.Store;
using Gossip.Caching.Tests.Distributed.Store;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Hosting;
using static Gossip.Caching.Tests.Distributed.Store.StoreHosts;

namespace Gossip.Caching.Tests.Distributed.Migration;

/// <summary>The entry of the store that tells of moves.</summary>
internal sealed class MoveMarkerTests
{
    private const string Fixture = "test/Gossip.CompatibilityTests/Fixtures/move-1/gossip-left-1-move-1-3f2edfe64bdaacd9";

    private readonly StoreHosts _hosts = new();

    private string Key => _hosts.Listed.Keys.SingleOrDefault(key => key.StartsWith(MoveMarker.Prefix, StringComparison.Ordinal)) ?? "";

    private MovePhase Phase => MoveMark.Read(_hosts.Data.Get(Key)).Phase;

    [TearDown]
    public async Task StopAsync() => await _hosts.DisposeAsync();

    [Test]
    public void A_marker_of_format_1_is_read_and_written_as_it_was()
    {
        byte[] stored = File.ReadAllBytes(Path.Combine(Repository.Root, Fixture));
        var mark = new MoveMark(MovePhase.Copied, Guid.Parse("00010203-0405-0607-0809-0a0b0c0d0e0f"));

        Assert.That(MoveMark.Read(stored), Is.EqualTo(mark));
        Assert.That(mark.ToBytes(), Is.EqualTo(stored));
        Assert.That(new MoveMarker(_hosts.Data, "3f2edfe64bdaacd9").Key, Is.EqualTo(Path.GetFileName(Fixture)));
    }

    [Test]
    [Category("Long")]
    public async Task It_outlasts_the_clearing_and_tells_of_the_return()
    {
        await _hosts.StartAsync();
        IHost canary = await _hosts.StartAsync(CacheStoreRole.None);
        Assert.That(Phase, Is.EqualTo(MovePhase.Left));

        await canary.StopAsync();

        await Eventually.Async(() => Phase == MovePhase.Returned);
    }

    [Test]
    [Category("Long")]
    public async Task A_refused_move_withdraws_it()
    {
        MovePhase whileCopying = MovePhase.None;
        IHost old = await _hosts.StartAsync(configure: options => options.ListStore = (_, _) =>
        {
            whileCopying = Phase;
            throw new IOException("The list is broken.");
        });
        using var giveUp = new CancellationTokenSource();

        Task starting = _hosts.Build(CacheStoreRole.None).StartAsync(giveUp.Token);
        await _hosts.LoggedAsync("The list is broken.");
        await old.Cache().SetStringAsync("cart", "bread", Session);

        Assert.That((whileCopying, Phase, _hosts.Data.GetString("cart")), Is.EqualTo((MovePhase.Leaving, MovePhase.None, "bread")));
        await giveUp.CancelAsync();
        await starting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    [Test]
    [Category("Long")]
    public async Task A_store_that_is_restored_without_its_markers_undoes_no_logout()
    {
        IHost old = await _hosts.StartAsync();
        await old.Cache().SetStringAsync("ticket", "ann", Session);
        IHost canary = await _hosts.StartAsync(CacheStoreRole.None);
        await canary.Cache().SetStringAsync("cart", "bread", Session);
        await old.Cache().RemoveAsync("ticket");
        old.Store().Remove(Key);
        old.Store().SetString("ticket", "ann", Session);

        await canary.StopAsync();
        await _hosts.LoggedAsync("Moved 1 entries of the distributed cache to the store");

        Assert.That((_hosts.Data.GetString("ticket"), _hosts.Data.GetString("cart")), Is.EqualTo(((string?)null, "bread")));
    }

    [Test]
    [Category("Long")]
    public async Task A_cleared_store_that_is_in_use_again_keeps_its_entries()
    {
        IHost old = await _hosts.StartAsync();
        IHost bare = await _hosts.StartAsync(CacheStoreRole.None);
        await old.StopAsync();
        await bare.StopAsync();
        _hosts.Data.SetString("cart", "from a release without Gossip");

        IHost next = await _hosts.StartAsync(CacheStoreRole.Shared, joins: false);

        Assert.That(await next.Cache().GetStringAsync("cart"), Is.EqualTo("from a release without Gossip"));
        await Eventually.Async(() => Phase == MovePhase.None);
    }
}
