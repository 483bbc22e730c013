using Gossip.Messaging.Tests.Maps;
using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.ConfirmedWrites;

public sealed class ConfirmedWriteTests
{
    private static readonly ReplicatedMapOptions Confirmed = new() { ConfirmWrites = true };

    [Test]
    public void A_write_or_removal_returns_after_one_round_trip_when_all_have_it()
    {
        using var maps = new MapCluster(3, Confirmed);

        Assert.That(maps.Set(0, "key", "value"), Is.EqualTo(MapCluster.RoundTrip));
        Assert.That(maps.All.Select(map => map.Read("key")), Is.All.EqualTo(new MapRead<string>(true, "value")));
        Assert.That(maps.Remove(1, "key"));
        Assert.That(maps.All.Select(map => map.Read("key").IsFound), Is.All.False);
        Assert.That(maps.Remove(2, "key"), Is.False);
    }

    [Test]
    public void Writes_that_are_awaited_together_stay_in_the_simulation()
    {
        using var maps = new MapCluster(2, new ReplicatedMapOptions { ConfirmWrites = true });

        maps.Cluster.Run(async () => await Task.WhenAll(maps[0].SetAsync("one", "1").AsTask(), maps[0].SetAsync("two", "2").AsTask()));

        Assert.That(maps[1].Keys, Is.EquivalentTo(["one", "two"]));
    }

    [Test]
    public void Concurrent_writes_share_their_round_trip()
    {
        using var maps = new MapCluster(3, Confirmed);
        TimeSpan start = maps.Cluster.Elapsed;

        maps.SetMany(0, "key", count: 200, length: 100);

        Assert.That(maps.Cluster.Elapsed - start, Is.EqualTo(MapCluster.RoundTrip));
        Assert.That(maps.All.Select(map => map.Count), Is.All.EqualTo(200));
    }

    [Test]
    public void A_lost_machine_delays_writes_once_by_less_than_a_second([Values(2, 3)] int members)
    {
        using var maps = new MapCluster(members, Confirmed);
        maps.Set(0, "key", "before");
        maps.Cluster.Nodes[1].Crash(CrashKind.MachineLost);

        Assert.That(maps.Set(0, "key", "first"), Is.InRange(TimeSpan.FromSeconds(0.4), TimeSpan.FromSeconds(0.9)));
        for (int i = 0; i < 100; i++)
        {
            maps.Advance(0.2);
            Assert.That(maps.Set(0, "key", "later"), Is.LessThanOrEqualTo(2 * MapCluster.RoundTrip));
        }
    }

    [Test]
    [Category("Medium")]
    public void A_lost_or_killed_member_delays_no_read([Values] CrashKind kind)
    {
        using var maps = new MapCluster(3, Confirmed);
        maps.Cluster.Nodes[1].Crash(kind);

        Assert.That(maps.Cluster.RunUntil(() => maps[0].IsBehind || maps[2].IsBehind, TimeSpan.FromSeconds(20)), Is.False);
    }

    [Test]
    public void A_killed_process_delays_writes_only_until_its_end_is_known()
    {
        using var maps = new MapCluster(3, Confirmed);
        maps.Cluster.Nodes[1].Crash(CrashKind.ProcessLost);

        Assert.That(maps.Set(0, "key", "value"), Is.LessThan(TimeSpan.FromSeconds(0.5)));
    }

    [Test]
    [Category("Medium")]
    public void A_paused_member_knows_that_it_is_behind_and_catches_up([Values(2, 3)] int members, [Values(0, 60)] int seconds)
    {
        using var maps = new MapCluster(members, Confirmed);
        maps.Cluster.Nodes[1].Pause();
        maps.Set(0, "key", "first");
        Assert.That(maps[1].IsBehind);
        maps.Advance(seconds);
        maps.Set(0, "key", "second");

        maps.Cluster.Nodes[1].Resume();

        Assert.That(maps.Read(1, "key"), Is.EqualTo("second"));
    }

    [Test]
    public void A_paused_member_gets_from_a_third_what_a_lost_writer_has_not_sent()
    {
        using var maps = new MapCluster(3, Confirmed);
        maps.Cluster.Nodes[1].Pause();
        maps.SetMany(2, "key", count: 30, length: 100_000);
        maps.Cluster.Nodes[2].Crash(CrashKind.MachineLost);

        maps.Cluster.Nodes[1].Resume();

        Assert.That(maps.Read(1, "key29"), Has.Length.EqualTo(100_000));
    }

    [Test]
    public void A_copy_that_cannot_catch_up_throws_and_stores_nothing()
    {
        using var maps = new MapCluster(2, new ReplicatedMapOptions { ConfirmWrites = true, CatchUpTimeout = TimeSpan.FromMilliseconds(50) });
        maps.Cluster.Nodes[1].Pause();
        maps.Set(0, "key", "value");
        maps.Cluster.Nodes[0].Pause();
        maps.Cluster.Nodes[1].Resume();

        Assert.That(() => maps.Read(1, "other"), Throws.TypeOf<MapBehindException>().With.Message.Contains("CatchUpTimeout"));
        Assert.That(() => maps[1].Read("other"), Throws.TypeOf<MapBehindException>());
        Assert.That(() => maps.Set(1, "other", "value"), Throws.TypeOf<MapBehindException>());
        Assert.That(() => maps.Remove(1, "key"), Throws.TypeOf<MapBehindException>());
        Assert.That(maps.Messengers[1].GetStatistics().MapDetails.Single().IsBehind);

        maps.Cluster.Nodes[0].Resume();
        maps.Advance(1);
        Assert.That(maps[1].IsBehind, Is.False);
        Assert.That(maps[1].Keys, Is.EqualTo(["key"]));
    }

    [Test]
    public void A_member_that_has_left_and_a_newer_one_read_each_others_writes()
    {
        using var maps = new MapCluster(2, Confirmed);
        maps.Cluster.Run(() => maps.Cluster.Nodes[0].Cluster.LeaveAsync());
        maps.Add(seed: 1);
        Assert.That(maps.Messengers[2].LinkCount, Is.EqualTo(2));

        maps.Set(0, "key", "old");
        Assert.That(maps[2].Read("key").Value, Is.EqualTo("old"));
        maps.Set(2, "key", "new");
        Assert.That(maps[0].Read("key").Value, Is.EqualTo("new"));
    }

    [Test]
    public void A_member_that_has_left_reads_a_newer_ones_writes_without_a_third()
    {
        using var maps = new MapCluster(2, Confirmed);
        maps.Cluster.Run(() => maps.Cluster.Nodes[0].Cluster.LeaveAsync());
        maps.Add(seed: 1);
        maps.Cluster.Nodes[1].Crash(CrashKind.MachineLost);

        maps.Set(2, "key", "value");
        maps.Advance(90);

        Assert.That(maps.Read(0, "key"), Is.EqualTo("value"));
    }

    [Test]
    public void The_last_member_serves_while_all_stop()
    {
        using var maps = new MapCluster(3, Confirmed);
        maps.Cluster.Run(() => Task.WhenAll(maps.Cluster.Nodes.Select(node => node.Cluster.LeaveAsync())));
        maps.Set(1, "key", "first");
        maps.Messengers.Stop(1);
        maps.Messengers.Stop(2);

        Assert.That(maps.Read(0, "key"), Is.EqualTo("first"));
        Assert.That(maps.Set(0, "key", "second"), Is.LessThanOrEqualTo(MapCluster.RoundTrip));
    }

    [Test]
    public void A_newcomer_is_ready_only_with_all_entries_however_long_that_takes()
    {
        using var maps = new MapCluster(1, Confirmed);
        maps.SetMany(0, "key", count: 200, length: 100_000);
        maps.Cluster.Nodes[0].Transport.BytesPerSecond = 2_500_000;
        (TimeSpan start, long bytes) = (maps.Cluster.Elapsed, maps.Cluster.Network.Statistics.StreamBytesSent);

        Assert.That(maps.Add(), Has.Count.EqualTo(200));
        Assert.That(maps.Cluster.Network.Statistics.StreamBytesSent - bytes, Is.LessThan(23_000_000), "20 MB once, and what was on its way when both sides compared");
        Assert.That(maps.Cluster.Elapsed - start, Is.GreaterThan(new MessengerOptions().StartTimeout));
    }

    [Test]
    public void Members_without_the_map_or_without_the_option_are_not_waited_for()
    {
        using var maps = new MapCluster(2, Confirmed);
        maps.Messengers.Start(maps.Cluster.Nodes[0]);
        ReplicatedMap<string> unconfirmed = maps.Messengers.Start(maps.Cluster.Nodes[0]).Map<string>("map");
        maps.Advance(2);
        maps.Cluster.Nodes[2].Pause();
        maps.Cluster.Nodes[3].Pause();

        Assert.That(maps.Set(0, "key", "value"), Is.EqualTo(MapCluster.RoundTrip));
        maps.Cluster.Nodes[3].Resume();
        maps.Advance(0.1);
        Assert.That(unconfirmed["key"], Is.EqualTo("value"));
    }

    [Test]
    public void In_a_partition_the_last_writer_wins_whatever_its_clock([Values(-400, 400)] int days)
    {
        using var maps = new MapCluster(1, Confirmed, new MessengerOptions { ServeWhenCutOff = true });
        maps.Add(prepare: node => node.JumpClock(TimeSpan.FromDays(days)));
        IDisposable partition = maps.Messengers.CutOff(0);

        maps.Set(0, "a", "earlier");
        maps.Set(1, "b", "earlier");
        maps.Advance(0.1);
        maps.Set(1, "a", "later");
        maps.Set(0, "b", "later");
        maps.Set(1, "c", "earlier");
        maps.Advance(0.1);
        maps.Remove(0, "c");
        maps.Heal(partition);

        Assert.That(maps.All.Select(map => string.Join(' ', map.OrderBy(entry => entry.Key))), Is.All.EqualTo("[a, later] [b, later]"));
    }

    [Test]
    public void Cancelling_ends_the_wait_but_not_the_write()
    {
        using var maps = new MapCluster(2, Confirmed);
        using var cancellation = new CancellationTokenSource(TimeSpan.FromMilliseconds(1), maps.Cluster.Simulator.Time);

        Assert.That(() => maps.Cluster.Run(async () => await maps[0].SetAsync("key", "value", cancellation.Token)), Throws.InstanceOf<OperationCanceledException>());
        maps.Advance(0.1);
        Assert.That(maps[1]["key"], Is.EqualTo("value"));
    }

    [Test]
    public void Traffic_at_rest_does_not_grow_with_the_entries()
    {
        using var maps = new MapCluster(3, Confirmed);
        long empty = maps.Advance(10);
        maps.SetMany(0, "key", count: 2000, length: 10, new MapExpiry { Sliding = TimeSpan.FromHours(1) });
        maps.Advance(5);

        Assert.That(maps.Advance(10), Is.LessThan(1.2 * empty));
    }
}
