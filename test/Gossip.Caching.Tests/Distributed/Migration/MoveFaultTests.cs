using Gossip.Caching.Distributed;
using Gossip.Caching.Distributed.Store;
using Gossip.Caching.Tests.Distributed.Store;
using Gossip.TestSupport.Hosting;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Hosting;
using static Gossip.Caching.Tests.Distributed.Store.StoreHosts;

namespace Gossip.Caching.Tests.Distributed.Migration;

/// <summary>The store, or the application's code, fails around a move.</summary>
[Category("Medium")]
internal sealed class MoveFaultTests
{
    private readonly StoreHosts _hosts = new();

    [TearDown]
    public async Task StopAsync() => await _hosts.DisposeAsync();

    [Test]
    public async Task A_store_that_loads_a_save_from_before_the_move_undoes_no_logout(
        [Values(MovePhase.None, MovePhase.Leaving)] MovePhase saved)
    {
        IHost old = await _hosts.StartAsync();
        await old.Cache().SetStringAsync("ticket", "ann", Session);
        await old.Cache().SetStringAsync("cart", "bread", Session);
        IHost bare = await _hosts.StartAsync(CacheStoreRole.None);
        await old.Cache().RemoveAsync("ticket");
        string marker = _hosts.Listed.Keys.Single(key => key.StartsWith(MoveMarker.Prefix, StringComparison.Ordinal));

        old.Store().SetString("ticket", "ann", Session);
        old.Store().Set(marker, (MoveMark.Read(_hosts.Data.Get(marker)) with { Phase = saved }).ToBytes(), Session);
        await Eventually.Async(() => MoveMark.Read(_hosts.Data.Get(marker)).Phase == MovePhase.Left);
        await old.StopAsync();
        await _hosts.StartBesideAsync(bare, CacheStoreRole.Behind);
        await bare.StopAsync();
        await _hosts.LoggedAsync("Moved 1 entries of the distributed cache to the store");

        Assert.That(_hosts.Data.GetString("ticket"), Is.Null);
        Assert.That(_hosts.Data.GetString("cart"), Is.EqualTo("bread"));
    }

    [Test]
    public async Task Memory_drops_all_keys_of_all_lone_instances_while_the_store_is_down()
    {
        IHost old = await _hosts.StartAsync();
        IHost[] lones = [await StartAloneAsync(), await StartAloneAsync()];
        foreach ((int number, IHost lone) in lones.Index())
        {
            old.Store().SetString($"ticket {number}", "ann", Session);
            await Task.WhenAll(Enumerable.Range(0, 1100).Select(other => lone.Cache().RemoveAsync($"other {other}")));
            await lone.Cache().RemoveAsync($"ticket {number}");
        }

        await _hosts.StartBesideAsync(old, CacheStoreRole.None);
        old.Store().SetString("ticket 1", "never cleared", Session);
        _hosts.IsDown = true;
        await Task.WhenAll(lones.Select(lone => MeetAsync(lone, old)));

        await Eventually.Async(() => old.Cache().Get("ticket 0") is null && old.Cache().Get("ticket 1") is null);
        _hosts.IsDown = false;
        await Eventually.Async(() => _hosts.Data.Get("ticket 1") is null);
    }

    [Test]
    public async Task A_write_that_a_lone_instance_rejects_leaves_the_entry_of_the_store()
    {
        IHost old = await _hosts.StartAsync();
        await old.Cache().SetStringAsync("cart", "bread", Session);
        IHost lone = await _hosts.StartAsync(CacheStoreRole.None, joins: false, options => options.MaximumValueLength = 5);
        await Assert.ThatAsync(() => lone.Cache().SetStringAsync("cart", "too long", Session), Throws.ArgumentException);
        await Assert.ThatAsync(() => lone.Cache().SetAsync("cart", [1], options: null!), Throws.ArgumentNullException);
        await Assert.ThatAsync(
            () => lone.Cache().RemoveAsync("cart", new(canceled: true)), Throws.InstanceOf<OperationCanceledException>());

        await MeetAsync(lone, old);
        await _hosts.LoggedAsync("entries of the distributed cache to the memory");

        Assert.That(await old.Cache().GetStringAsync("cart"), Is.EqualTo("bread"));
    }

    [Test]
    public async Task A_defect_is_logged_with_its_stack_and_a_refusal_without([Values] bool isDefect)
    {
        var defect = new InvalidOperationException("Sequence contains no elements.");
        IHost old = await _hosts.StartAsync(configure: options => options.ListStore = isDefect ? (_, _) => throw defect : null);

        await MeetAsync(await StartAloneAsync(), old);
        string text = isDefect ? $"cannot be moved. {defect.Message}" : "cannot be moved. An instance has no store";
        await _hosts.LoggedAsync(text);

        string stack = @"at Gossip\.Caching\.Distributed\.Migration\.";
        Assert.That(_hosts.Fixture.Log.Transcript, isDefect ? Does.Match(stack) : Does.Not.Match(stack));
    }

    private static Task<JoinResult> MeetAsync(IHost lone, IHost other) =>
        lone.Cluster().JoinAsync([$"{other.Cluster().LocalMember.EndPoint}"]);

    private Task<IHost> StartAloneAsync() => _hosts.StartAsync(CacheStoreRole.None, joins: false);
}
