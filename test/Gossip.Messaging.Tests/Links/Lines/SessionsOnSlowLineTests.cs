namespace Gossip.Messaging.Tests.Links.Lines;

/// <summary>Sessions, which are a map with confirmed writes, reach a newcomer over 20 Mbit/s. Times are in seconds.</summary>
[Category("Medium")]
internal sealed class SessionsOnSlowLineTests
{
    private const int SessionBytes = 10_000, SessionsInMegabyte = 100;

    [Test]
    public void Session_writes_stay_quick_while_a_newcomer_loads([Values(1, 2)] int instances)
    {
        using LineCluster cluster = SlowLine();
        ReplicatedMap<byte[]> sessions = Fill(cluster, cluster.AddMember(), megabytes: 60);
        for (int added = 1; added < instances; added++)
        {
            Load(cluster, cluster.AddMember());
        }

        cluster.Advance(5);
        var writes = Callers.AtRate(cluster, async (n, value) => await sessions.SetAsync($"cart {n % 10}", value), 1000, perSecond: 10);
        (ReplicatedMap<byte[]> copy, double seconds) = Load(cluster, cluster.StartMember());
        int loaded = copy.Count;
        cluster.Advance(2);
        writes.Finish();

        TestContext.Out.WriteLine($"{instances} before it: loaded in {seconds:0.00} s; the longest write took {writes.Longest:0.000} s");
        Assert.That(loaded, Is.EqualTo((60 * SessionsInMegabyte) + 10));
        Assert.That(seconds, Is.LessThan(30), "The bytes alone take 24 s.");
        Assert.That(writes.Failures, Is.Empty);
        Assert.That(writes.Longest, Is.LessThan(0.25));
    }

    [Test]
    public void A_newcomer_loads_the_sessions_beside_bulk_on_a_topic()
    {
        using LineCluster cluster = SlowLine();
        var pair = MemberPair.Add(cluster);
        Fill(cluster, pair.Sender, megabytes: 60);
        Callers bulk = StartBulk(cluster, pair);

        (ReplicatedMap<byte[]> copy, double seconds) = Load(cluster, pair.Receiver);

        TestContext.Out.WriteLine($"Beside a topic: loaded in {seconds:0.00} s; the longest publication took {bulk.Longest:0.00} s");
        Assert.That(copy, Has.Count.EqualTo(60 * SessionsInMegabyte));
        Assert.That(seconds, Is.LessThan(60), "With half of the line, the bytes alone take 48 s.");
        Assert.That(bulk.Failures, Is.Empty);
    }

    /// <summary>A stop has seven seconds, in which the line carries 17.5 MB. That is too little for the sessions and the topic.</summary>
    [Test]
    public void A_stopping_instance_hands_the_sessions_over_before_bulk_on_a_topic()
    {
        using LineCluster cluster = SlowLine();

        ReplicatedMap<byte[]> copy = StopWhileNewcomerLoads(cluster, megabytes: 16);

        Assert.That(copy, Has.Count.EqualTo(16 * SessionsInMegabyte));
    }

    [Test]
    public void A_newcomer_serves_the_sessions_that_it_got_from_a_busy_stopping_instance()
    {
        using LineCluster cluster = SlowLine();

        ReplicatedMap<byte[]> copy = StopWhileNewcomerLoads(cluster, megabytes: 10);
        cluster.Advance(1);

        Assert.That(copy, Has.Count.EqualTo(10 * SessionsInMegabyte));
        Assert.That(copy.IsBehind, Is.False);
    }

    /// <summary>Returns the newcomer's copy when the only other instance has stopped.</summary>
    private static ReplicatedMap<byte[]> StopWhileNewcomerLoads(LineCluster cluster, int megabytes)
    {
        var pair = MemberPair.Add(cluster);
        int count = Fill(cluster, pair.Sender, megabytes).Count;
        Callers bulk = StartBulk(cluster, pair);
        ReplicatedMap<byte[]> copy = Open(pair.Receiver);
        cluster.WaitUntil(() => copy.Count > 0, "the newcomer has begun to load");

        bulk.Stop();
        Task stop = cluster.Start(async () => await pair.Sender.DisposeAsync());
        double seconds = cluster.WaitUntil(() => copy.Count == count || stop.IsCompleted, "the newcomer has the sessions");
        double rest = cluster.WaitUntil(() => stop.IsCompleted, "the instance has stopped");

        TestContext.Out.WriteLine($"{copy.Count} sessions were handed over in {seconds:0.00} s; the stop took {seconds + rest:0.00} s.");
        return copy;
    }

    private static LineCluster SlowLine() => new(megabits: 20, roundTripMilliseconds: 10);

    private static ReplicatedMap<byte[]> Open(Messenger instance) =>
        instance.Map<byte[]>("sessions", new ReplicatedMapOptions { ConfirmWrites = true });

    private static ReplicatedMap<byte[]> Fill(LineCluster cluster, Messenger instance, int megabytes)
    {
        ReplicatedMap<byte[]> sessions = Open(instance);
        cluster.Run(async () =>
        {
            for (int n = 0; n < megabytes * SessionsInMegabyte; n++)
            {
                await sessions.SetAsync($"session {n}", new byte[SessionBytes]);
            }
        });
        return sessions;
    }

    private static (ReplicatedMap<byte[]> Copy, double Seconds) Load(LineCluster cluster, Messenger newcomer)
    {
        ReplicatedMap<byte[]> copy = Open(newcomer);
        return (copy, cluster.WaitUntil(() => !copy.IsBehind, "the newcomer serves the sessions"));
    }

    /// <summary>Keeps two seconds of the line queued on a topic.</summary>
    private static Callers StartBulk(LineCluster cluster, MemberPair pair)
    {
        var bulk = Callers.InLoops(cluster, pair.Open(Way.Topic, "bulk"), bytes: 100_000, count: 50);
        cluster.Advance(1);
        return bulk;
    }
}
