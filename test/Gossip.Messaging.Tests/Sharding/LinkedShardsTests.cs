using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.Sharding;

/// <summary>Shares of work over the real links between members.</summary>
public sealed class LinkedShardsTests
{
    [Test]
    public void Members_share_the_shards_and_take_over_those_of_a_crashed_one()
    {
        using var messengers = new MessengerFixture(3);
        HashSet<int>[] held = [.. Enumerable.Range(0, 3).Select(node => Work(messengers, node))];
        messengers.Advance(10);
        Assert.That(held.SelectMany(shards => shards).Order(), Is.EqualTo(Enumerable.Range(0, 64)));
        Assert.That(held.Select(shards => shards.Count), Has.All.InRange(12, 32));

        messengers.Cluster.Nodes[1].Crash(CrashKind.ProcessLost);
        messengers.Advance(10);

        Assert.That(held[0].Concat(held[2]).Order(), Is.EqualTo(Enumerable.Range(0, 64)));
    }

    [Test]
    public void A_newcomer_and_a_member_that_has_left_never_work_on_the_same_shard([Values] bool anotherCrashes)
    {
        using var messengers = new MessengerFixture(3);
        HashSet<int>[] held = [Work(messengers, 0, secondsToStop: 3), Work(messengers, 1), Work(messengers, 2)];
        messengers.Advance(10);

        messengers.Cluster.Run(() => messengers[0].Cluster.LeaveAsync());
        messengers.Add(seed: 1);
        HashSet<int> newcomer = Work(messengers, 3);
        messengers.Advance(10);
        if (anotherCrashes)
        {
            messengers.Cluster.Nodes[2].Crash(CrashKind.ProcessLost);
            held[2] = [];
        }

        messengers.Advance(10);
        Assert.That(held[0], Is.Not.Empty);
        Assert.That(held.SelectMany(shards => shards).Concat(newcomer).Order(), Is.EqualTo(Enumerable.Range(0, 64)));

        messengers.Advance(100);
        Assert.That(held[1].Concat(held[2]).Concat(newcomer).Order(), Is.EqualTo(Enumerable.Range(0, 64)));
    }

    [Test]
    public void A_newcomer_is_linked_before_it_takes_shards_if_gossip_misses_a_member()
    {
        var silent = new GossipOptions { GossipInterval = TimeSpan.Zero, ProbeInterval = TimeSpan.Zero, PushPullInterval = TimeSpan.Zero };
        using var messengers = new MessengerFixture(2, options: silent);

        messengers.Add(seed: 0);
        messengers.Advance(1);

        Assert.That(messengers[2].LinkCount, Is.EqualTo(2));
    }

    [Test]
    public void Sticky_shards_stay_when_a_member_joins_and_move_soon_after_a_crash()
    {
        using var messengers = new MessengerFixture(2);
        HashSet<int>[] held = [Work(messengers, 0, isSticky: true), Work(messengers, 1, isSticky: true)];
        messengers.Advance(10);

        messengers.Add(seed: 0);
        HashSet<int> newcomer = Work(messengers, 2, isSticky: true);
        messengers.Advance(10);
        Assert.That(newcomer, Is.Empty);
        Assert.That(held.Select(shards => shards.Count), Has.All.InRange(20, 44));

        int[] kept = [.. held[0]];
        messengers.Cluster.Nodes[1].Crash(CrashKind.ProcessLost);
        messengers.Advance(1);

        Assert.That(held[0], Is.SupersetOf(kept));
        Assert.That(held[0].Concat(newcomer).Order(), Is.EqualTo(Enumerable.Range(0, 64)));
    }

    private static HashSet<int> Work(MessengerFixture messengers, int node, int secondsToStop = 0, bool isSticky = false)
    {
        HashSet<int> held = [];
        _ = messengers.Cluster.Simulator.Start(async () =>
        {
            await foreach (ShardChange change in messengers[node].Shards("orders", 64, new ShardOptions { IsSticky = isSticky }).WatchAsync())
            {
                await Task.Delay(TimeSpan.FromSeconds(change.IsMine ? 0 : secondsToStop), messengers.Cluster.Simulator.Time);
                _ = change.IsMine ? held.Add(change.Shard) : held.Remove(change.Shard);
            }
        });
        return held;
    }
}
