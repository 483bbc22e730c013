namespace Gossip.Messaging.Tests.Maps;

/// <summary>The order in which the map of the distributed cache evicts. About 190 entries fit.</summary>
public sealed class CacheEvictionTests
{
    private const int Limit = 1 << 20;
    private const int Length = 5000;
    private const int Evicts = 270;

    private static readonly MapExpiry Session = new() { Sliding = TimeSpan.FromMinutes(20) };
    private static readonly MapExpiry Login = new() { After = TimeSpan.FromDays(14) };
    private static readonly MapExpiry[] Expiries = [Session, Login, default];

    private static ReplicatedMapOptions Cache => new ReplicatedMapOptions { ConfirmWrites = true, MaximumMemory = Limit }
        .EvictAsCache((key, _) => key.StartsWith("tag", StringComparison.Ordinal));

    [Test]
    public void A_new_entry_outlives_the_next_writes_in_a_full_cache([Range(0, 2)] int added, [Range(0, 1)] int rest, [Values] bool areRead)
    {
        using var maps = new MapCluster(1, Cache);
        Write(maps, 0, "earlier", 250, Expiries[rest], areRead);

        string[] keys = Write(maps, 0, "new", 1, Expiries[added]);
        Write(maps, 0, "later", 5, Expiries[rest], areRead);

        Assert.That(maps[0].Keys, Is.SupersetOf(keys));
    }

    [Test]
    public void A_new_value_larger_than_its_share_displaces_older_ones([Range(0, 1)] int expiry)
    {
        using var maps = new MapCluster(1, Cache);
        Write(maps, 0, "earlier", 250, Expiries[expiry], areRead: true);

        maps.Set(0, "large", new string('x', Limit / 3), Expiries[expiry]);

        Assert.That(maps[0].ContainsKey("large"));
    }

    [Test]
    public void A_crawler_evicts_nothing_that_was_read_on_any_member([Values] bool isDeployed)
    {
        using var maps = new MapCluster(2, Cache);
        string[] keys = [.. Expiries.SelectMany((expiry, i) => Write(maps, 0, $"user{i}-", 40, expiry))];
        Array.ForEach(keys, key => maps.Read(1, key));
        maps.Set(1, keys[0], "changed after the read", Session);
        maps.Advance(0.2);
        if (isDeployed)
        {
            maps.Add();
            maps.Messengers.Stop(0);
            maps.Messengers.Stop(1);
        }

        int member = isDeployed ? 2 : 0;
        Write(maps, member, "crawler", 400, Session);

        Assert.That(maps[member].Keys, Is.SupersetOf(keys).And.No.Member("crawler0"));
    }

    [Test]
    public void Entries_with_a_fixed_expiry_take_only_a_tenth_from_sessions([Values] bool areRead)
    {
        using var maps = new MapCluster(1, Cache);
        string[] sessions = Write(maps, 0, "session", 250, Session, areRead: true);
        int before = maps[0].Count;

        Write(maps, 0, "page", 400, Login, areRead);

        Assert.That(sessions.Count(maps[0].ContainsKey), Is.EqualTo(0.9 * before).Within(2));
    }

    [Test]
    public void The_record_of_a_removed_tag_outlives_earlier_values_in_use()
    {
        using var maps = new MapCluster(1, Cache);
        string[] values = Write(maps, 0, "value", 5, Login);
        maps.Set(0, "tag", "removed", Login);

        for (int i = 0; i < 300; i++)
        {
            Write(maps, 0, $"tag{i}-", 1, Login);
            Write(maps, 0, $"page{i}-", 1, Login);
            Assert.That(Array.FindAll(values, key => maps.Read(0, key) is not null) is [] || maps[0].ContainsKey("tag"));
        }

        Assert.That(maps[0].ContainsKey("tag"), Is.False, "records do not stay for ever");
    }

    [Test]
    public void A_refresh_renews_a_session_that_was_never_read_on_all_members()
    {
        using var maps = new MapCluster(2, Cache);
        maps.Set(0, "key", "value", new MapExpiry { Sliding = TimeSpan.FromSeconds(3) });

        for (int i = 0; i < 4; i++)
        {
            maps.Advance(2);
            maps[i / 2].Touch("key");
        }

        Assert.That(maps.All.Select(map => map.ContainsKey("key")), Is.All.True);
    }

    [Test]
    public void Evicting_sessions_warns_once_and_leaves_the_instance_ready()
    {
        using var maps = new MapCluster(1, Cache);
        Write(maps, 0, "page", 250, Login);
        Assert.That(maps.Logs.Of(maps.Messengers[0], Evicts), Is.Empty);

        Write(maps, 0, "crawler", 250, Session);

        Assert.That(maps.Logs.Of(maps.Messengers[0], Evicts).Single().Message, Does.Contain("MaximumMemory").And.Contain("never read"));
        Assert.That(maps.Messengers[0].NotReadyReason, Is.Null);
    }

    [Test]
    public void A_member_reports_the_memory_of_each_kind_of_entry()
    {
        using var maps = new MapCluster(2, Cache);
        Write(maps, 0, "user", 1, Session, areRead: true);
        Write(maps, 0, "crawler", 2, Session);
        Write(maps, 0, "login", 3, Login, areRead: true);
        Write(maps, 0, "page", 4, default);
        Write(maps, 0, "tag", 5, Login);
        maps.Advance(0.2);
        Member member = maps.Messengers[1].Cluster.LocalMember;

        MapStatistics map = maps.Cluster.Run(() => maps.Messengers[0].AskForReportAsync(member, CancellationToken.None))!.Maps.Single();

        CacheUsage usage = map.Usage!;
        long[] kinds = [usage.ReadSliding, usage.UnreadSliding, usage.ReadFixed, usage.UnreadFixed, usage.RemovedTags];
        Assert.That(kinds.Select(bytes => bytes / Length), Is.EqualTo([1, 2, 3, 4, 5]));
        Assert.That(map.Bytes, Is.EqualTo(kinds.Sum()));
        Assert.That(map.Capacity, Is.EqualTo(Limit));
    }

    /// <summary>
    /// Writes numbered entries on one member, and returns their keys. It refreshes each entry after its write, as the session middleware
    /// does.
    /// </summary>
    private static string[] Write(MapCluster maps, int member, string prefix, int count, MapExpiry expiry, bool areRead = false)
    {
        string[] keys = [.. Enumerable.Range(0, count).Select(i => $"{prefix}{i}")];
        foreach (string key in keys)
        {
            maps.Set(member, key, new string('x', Length), expiry);
            maps.Advance(0.01);
            maps[member].Touch(key);
            if (areRead)
            {
                maps.Read(member, key);
            }
        }

        return keys;
    }
}
