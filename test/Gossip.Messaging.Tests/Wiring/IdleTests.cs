using Gossip.Messaging.Tests.Maps;

namespace Gossip.Messaging.Tests.Wiring;

/// <summary>Most of the cost of an idle instance is waking threads, so a loop that begins to poll must be noticed.</summary>
public sealed class IdleTests
{
    private const double Seconds = 30;

    [Test]
    public void An_idle_instance_with_a_plain_map_fires_under_3_timers_a_second()
    {
        using var maps = new MapCluster(1, new ReplicatedMapOptions());
        maps.Set(0, "key", "value");

        Assert.That(TimersPerSecond(maps), Is.LessThan(3));
    }

    /// <summary>The beats of the leases add ten, and so do the ticks of the map. With sockets, those two share their wake-ups.</summary>
    [Test]
    public void An_idle_instance_with_sessions_fires_under_23_timers_a_second()
    {
        using var maps = new MapCluster(1, new ReplicatedMapOptions { ConfirmWrites = true });
        maps.Set(0, "key", "value", new MapExpiry { Sliding = TimeSpan.FromMinutes(20) });

        Assert.That(TimersPerSecond(maps), Is.GreaterThan(10).And.LessThan(23));
    }

    private static double TimersPerSecond(MapCluster maps)
    {
        maps.Advance(Seconds);
        long before = maps.Cluster.Simulator.Statistics.TimersFired;
        maps.Advance(Seconds);
        return (maps.Cluster.Simulator.Statistics.TimersFired - before) / Seconds;
    }
}
