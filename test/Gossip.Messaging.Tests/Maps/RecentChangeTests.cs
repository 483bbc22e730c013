namespace Gossip.Messaging.Tests.Maps;

/// <summary>Whether a map with confirmed writes tells a recent removal from an earlier one, although clocks differ or are set.</summary>
public sealed class RecentChangeTests
{
    private static readonly string[] Keys = ["earlier", "recent", "unknown"];

    [Test]
    public void Each_member_finds_a_removal_from_just_before_a_start([Values(0, 20, -20)] int step, [Values(0, 20, -20)] int secondsAhead)
    {
        using var cluster = new MapCluster(1, new ReplicatedMapOptions { ConfirmWrites = true });
        cluster.Cluster.Nodes[0].JumpClock(TimeSpan.FromSeconds(step));
        TimeSpan since = RemoveTwoKeys(cluster);

        Add(cluster, secondsAhead);

        AssertOnlyRecentHasChanged(cluster, since);
    }

    [Test]
    public void A_new_member_finds_a_removal_although_another_has_moved_the_clock()
    {
        using var cluster = new MapCluster(1, new ReplicatedMapOptions { ConfirmWrites = true });
        TimeSpan since = RemoveTwoKeys(cluster);

        Add(cluster, secondsAhead: 20);
        Add(cluster, secondsAhead: 20);

        AssertOnlyRecentHasChanged(cluster, since);
    }

    [Test]
    public void A_removal_soon_counts_as_earlier_once_the_clocks_agree([Values(0, 3600)] int step)
    {
        using var cluster = new MapCluster(1, new ReplicatedMapOptions { ConfirmWrites = true });
        cluster.Cluster.Nodes[0].JumpClock(TimeSpan.FromSeconds(step));
        Add(cluster, secondsAhead: step);
        cluster.Remove(0, "earlier");
        cluster.Advance(0.05);
        TimeSpan since = cluster.Cluster.Elapsed;
        cluster.Remove(1, "recent");

        Add(cluster, secondsAhead: step);

        AssertOnlyRecentHasChanged(cluster, since);
    }

    /// <returns>The time of the recent removal.</returns>
    private static TimeSpan RemoveTwoKeys(MapCluster cluster)
    {
        cluster.Remove(0, "earlier");
        cluster.Advance(60);
        TimeSpan since = cluster.Cluster.Elapsed;
        cluster.Remove(0, "recent");
        return since;
    }

    private static void Add(MapCluster cluster, int secondsAhead) =>
        cluster.Add(prepare: node => node.JumpClock(TimeSpan.FromSeconds(secondsAhead)));

    private static void AssertOnlyRecentHasChanged(MapCluster cluster, TimeSpan since)
    {
        TimeSpan within = cluster.Cluster.Elapsed - since;
        IEnumerable<string> changed = cluster.All.Select(map => string.Join(' ', Keys.Where(key => map.MayHaveChanged(key, within))));
        Assert.That(changed, Is.All.EqualTo("recent"));
    }
}
