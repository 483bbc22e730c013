using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.Maps;

/// <summary>A watcher that meets an entry which has expired, and which the map has not dropped yet.</summary>
public sealed class ExpiredEntryWatchTests
{
    [Test]
    public void A_watcher_learns_that_the_same_value_is_written_again()
    {
        using var maps = new MapCluster(1, new ReplicatedMapOptions());
        maps.Set(0, "key", "value", new MapExpiry { After = TimeSpan.FromMilliseconds(1) });
        maps.Advance(0.002);
        List<bool> removals = Watch(maps, member: 0);

        maps.Set(0, "key", "value");
        maps.Advance(1);

        Assert.That(removals, Is.EqualTo([true, false]));
    }

    [Test]
    public void A_watcher_learns_that_a_late_renewal_has_revived_the_entry()
    {
        using var maps = new MapCluster(2, new ReplicatedMapOptions());
        maps.Set(0, "key", "value", new MapExpiry { Sliding = TimeSpan.FromSeconds(2.03) });
        maps.Advance(2.025);
        maps.Cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(TimeSpan.FromMilliseconds(30)) };

        // The renewal arrives after the entry has expired there, and before the next sweep.
        maps[0].Touch("key");
        maps.Advance(0.015);
        List<bool> removals = Watch(maps, member: 1);
        maps.Advance(1);

        Assert.That(maps[1].ContainsKey("key"));
        Assert.That(removals, Is.EqualTo([true, false]));
    }

    /// <returns>For each change that the watcher gets, whether it is a removal.</returns>
    private static List<bool> Watch(MapCluster maps, int member)
    {
        List<bool> removals = [];
        _ = maps.Cluster.Simulator.Start(async () =>
        {
            await foreach (MapChange<string> change in maps[member].WatchAsync())
            {
                removals.Add(change.IsRemoved);
            }
        });
        maps.Advance(0.001);
        return removals;
    }
}
