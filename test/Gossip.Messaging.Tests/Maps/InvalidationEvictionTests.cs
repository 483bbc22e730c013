using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.Maps;

/// <summary>What the records of removed tags displace in a full cache. About 190 entries fit.</summary>
public sealed class InvalidationEvictionTests
{
    private const int Limit = 1 << 20;
    private const int Length = 5000;

    [Test]
    public void Records_beyond_a_twentieth_go_first_and_the_oldest_first()
    {
        using var maps = new MapCluster(1, ValueScope.Cache(Limit, new ValueScope()));
        string[] records = Write(maps, "tag", 180);

        string[] own = Write(maps, "own", 170);

        Assert.That(maps[0].Keys, Is.SupersetOf(own));
        Write(maps, "later", 100);
        Assert.That(records.Where(maps[0].ContainsKey), Is.EqualTo(records[^9..]));
    }

    [Test]
    public void A_record_takes_only_earlier_values_with_it()
    {
        using var maps = new MapCluster(1, ValueScope.Cache(Limit, new ValueScope()));
        Write(maps, "own", 1);
        Write(maps, "value", 1);
        Write(maps, "tag", 170);
        Write(maps, "value, later", 1);

        Write(maps, "tag, later", 50);

        Assert.That(maps[0].Keys, Is.SupersetOf(["own0", "value, later0"]).And.No.Member("value0").And.No.Member("tag0"));
    }

    [Test]
    public void No_entry_is_exempt_once_the_scope_is_in_doubt([Values] bool hasStrangeRecord)
    {
        var scope = new ValueScope();
        using var maps = new MapCluster(1, ValueScope.Cache(Limit, scope));
        Write(maps, "own", 1);
        Write(maps, "tag", 200);
        Assert.That(maps[0].ContainsKey("own0"));

        scope.IsKnown = hasStrangeRecord;
        maps.Set(0, "tag", hasStrangeRecord ? "?" : "removed");
        Write(maps, "tag, later", 2);

        Assert.That(maps[0].ContainsKey("own0"), Is.False);
    }

    [Test]
    public void A_concurrent_read_does_not_save_a_value_that_goes_before_its_record([Values] bool isKnown, [Values(0, 0.05)] double delay)
    {
        using var maps = new MapCluster(2, ValueScope.Cache(Limit, new ValueScope { IsKnown = isKnown }));
        Write(maps, "value", 1);
        Write(maps, "tag", 180);
        maps.Advance(delay);
        maps.Cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(TimeSpan.FromMilliseconds(80)) };

        Assert.That(maps.Read(1, "value0"), Is.Not.Null);
        maps.Set(0, "tag, large", new string('x', 20 * Length));

        Assert.That(maps.All.Select(map => map.Keys), Has.All.No.Member("tag0"));
        Assert.That(maps.All.Select(map => map.Keys), Has.All.No.Member("value0"));
    }

    [Test]
    public void A_value_that_arrives_after_its_record_was_evicted_is_dropped()
    {
        using var maps = new MapCluster(2, ValueScope.Cache(Limit, new ValueScope()));
        maps.SetMany(0, "tag", 200, Length);

        maps.Set(1, "value, late", "old");
        maps.Set(1, "own", "kept");
        maps.Advance(1.1);
        maps.Set(1, "value, new", "kept");

        Assert.That(maps.All.Select(map => map.Keys), Has.All.SupersetOf(new[] { "own", "value, new" }));
        Assert.That(maps.All.Select(map => map.Keys), Has.All.No.Member("value, late"));
    }

    private static string[] Write(MapCluster maps, string prefix, int count)
    {
        string[] keys = [.. Enumerable.Range(0, count).Select(i => $"{prefix}{i}")];
        foreach (string key in keys)
        {
            maps.Set(0, key, new string('x', Length));
            maps.Advance(0.01);
        }

        return keys;
    }
}
