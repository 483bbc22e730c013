using Gossip.Messaging.Calls;
using Gossip.Messaging.Tests.Maps;

namespace Gossip.Messaging.Tests.Calls;

/// <summary>One thread writes one key many times while its copy is behind, and awaits no write before the next.</summary>
public sealed class MapOrderTests
{
    private static readonly ReplicatedMapOptions Confirmed = new() { ConfirmWrites = true };

    [Test]
    public void A_write_does_not_overtake_those_that_have_waited_for_the_load()
    {
        using var maps = new MapCluster(2, Confirmed);
        maps.Start();

        maps.Cluster.Run(async () =>
        {
            Task last = WhenCaughtUpAsync(maps[2], () => SetAsync(maps[2], "last"));
            await Task.WhenAll([last, .. Burst(maps[2])]);
        });

        Assert.That(maps.All.Select(map => map["key"]), Is.All.EqualTo("last"));
    }

    [Test]
    public void A_removal_does_not_overtake_the_writes_that_have_waited_for_the_load()
    {
        using var maps = new MapCluster(2, Confirmed);
        maps.Start();

        maps.Cluster.Run(async () =>
        {
            Task last = WhenCaughtUpAsync(maps[2], async () => Assert.That(await maps[2].RemoveAsync("key")));
            await Task.WhenAll([last, .. Burst(maps[2])]);
        });

        Assert.That(maps.All.Select(map => map.Count), Is.All.Zero);
    }

    [Test]
    public void Waiting_writes_share_the_round_trip_of_their_confirmation()
    {
        using var maps = new MapCluster(2, Confirmed);
        maps.Start();

        maps.Cluster.Run(async () =>
        {
            Task[] writes = Burst(maps[2]);
            await writes[0];
            TimeSpan first = maps.Cluster.Elapsed;
            await Task.WhenAll(writes);
            Assert.That(maps.Cluster.Elapsed - first, Is.LessThanOrEqualTo(MapCluster.RoundTrip));
        });
    }

    [Test]
    public void A_flush_includes_the_writes_that_wait_only_for_their_turn()
    {
        using var maps = new MapCluster(2, Confirmed);
        Messenger newcomer = maps.Start();

        maps.Cluster.Run(() => Task.WhenAll([WhenCaughtUpAsync(maps[2], FlushAsync), .. Burst(maps[2])]));

        async Task FlushAsync()
        {
            Task flushing = newcomer.FlushAsync();
            Assert.That(maps[2]["key"], Is.EqualTo("19"));
            await flushing;
            Assert.That(maps[0]["key"], Is.EqualTo("19"));
        }
    }

    [Test]
    public void A_cancelled_write_has_no_effect_and_holds_up_no_other()
    {
        using var maps = new MapCluster(2, Confirmed);
        using var source = new CancellationTokenSource();
        maps.Start();

        maps.Cluster.Run(async () =>
        {
            Task[] writes = [SetAsync(maps[2], "first", source.Token), SetAsync(maps[2], "kept"), SetAsync(maps[2], "last", source.Token)];
            source.Cancel();
            await writes[1];
            Assert.That(writes.Select(write => write.IsCanceled), Is.EqualTo([true, false, true]));
        });

        Assert.That(maps.All.Select(map => map["key"]), Is.All.EqualTo("kept"));
    }

    [Test]
    public void The_timeout_of_each_write_counts_from_its_call()
    {
        using var maps = new MapCluster(3, Confirmed);
        using IDisposable partition = maps.Messengers.CutOff(2);
        maps.Advance(3);
        Task[] early = maps.Cluster.Run(() => Task.FromResult(Burst(maps[2])));
        maps.Advance(2);
        Task[] late = maps.Cluster.Run(() => Task.FromResult(Burst(maps[2])));

        maps.Advance(3.1);
        Assert.That(early.Select(write => write.Exception?.InnerException), Is.All.TypeOf<MapBehindException>());
        Assert.That(late.Select(write => write.IsCompleted), Is.All.False);

        maps.Advance(2);
        Assert.That(late.Select(write => write.Exception?.InnerException), Is.All.TypeOf<MapBehindException>());
    }

    [Test]
    public async Task A_loading_map_keeps_the_last_write_on_real_threads()
    {
        await using var world = new CallerWorld();
        await world.StartAsync();
        Task[] writes = [];

        await world.WhileHeldAsync(() => writes = [.. Enumerable.Range(0, 500).Select(i => world.Map.SetAsync("key", i).AsTask())]);

        await Task.WhenAll(writes).WaitAsync(Patience.Limit);
        Assert.That(world.Map["key"], Is.EqualTo(499));
    }

    [Test]
    public async Task A_call_that_fails_on_the_thread_of_another_fails_alone()
    {
        var order = new CallOrder();
        var woken = new TaskCompletionSource();
        bool isOpen = false;
        Task failing = order.RunAsync("key", () => isOpen ? throw new IOException() : false, _ => new(woken.Task), default).AsTask();
        isOpen = true;

        Task next = order.RunAsync("key", () => true, _ => new(woken.Task), default).AsTask();

        Assert.That(next.IsCompletedSuccessfully);
        Assert.That(order.HasWaiting("key"), Is.False);
        woken.SetResult();
        await Assert.ThatAsync(() => failing, Throws.TypeOf<IOException>());
    }

    /// <summary>It begins to wait before the writes, so it wakes before them.</summary>
    private static async Task WhenCaughtUpAsync(ReplicatedMap<string> map, Func<Task> call)
    {
        Assert.That(map.IsBehind);
        Assert.That((await map.ReadAsync("key")).IsFound, Is.False);
        await call();
    }

    private static Task[] Burst(ReplicatedMap<string> map) => [.. Enumerable.Range(0, 20).Select(number => SetAsync(map, $"{number}"))];

    private static async Task SetAsync(ReplicatedMap<string> map, string value, CancellationToken cancellationToken = default) =>
        await map.SetAsync("key", value, cancellationToken);
}
