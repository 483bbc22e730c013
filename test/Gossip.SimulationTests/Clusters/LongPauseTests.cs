using Gossip.Simulation;

namespace Gossip.SimulationTests.Clusters;

/// <summary>A node that did not run for long, stopped by an operator or with its machine, and goes on.</summary>
[Category("Medium")]
public sealed class LongPauseTests
{
    [Test]
    [FewSeeds]
    public void A_paused_node_does_not_revive_members_that_failed_meanwhile([Range(1, 100)] int seed)
    {
        using var cluster = VirtualCluster.Start(8, seed);
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(2)));
        cluster.Advance(TimeSpan.FromSeconds(seed % 10));
        VirtualNode sleeper = cluster.Nodes[5];
        VirtualNode young = cluster.AddNode("young");
        cluster.Run(() => young.JoinAsync(cluster.Nodes[0]));
        cluster.Advance(TimeSpan.FromMilliseconds(100 * (seed % 20)));
        sleeper.Pause();
        VirtualNode later = cluster.AddNode("later");
        cluster.Run(() => later.JoinAsync(cluster.Nodes[0]));
        VirtualNode[] dead = [cluster.Nodes[6], cluster.Nodes[7], young, later];
        cluster.Advance(TimeSpan.FromSeconds(1));
        foreach (VirtualNode node in dead)
        {
            node.Crash();
        }

        cluster.Advance(TimeSpan.FromSeconds(75));
        var told = cluster.Nodes.ToDictionary(node => node, node => node.Events.Count);
        sleeper.Resume();
        bool isBack = cluster.RunUntil(() => cluster.Nodes.Take(5).All(node => node.Sees(sleeper)), TimeSpan.FromSeconds(5));
        cluster.Advance(TimeSpan.FromMinutes(2));

        string[] revived = [.. cluster.Nodes.Take(5).SelectMany(node => node.Events.Skip(told[node])).OfType<MemberJoined>().Select(joined => joined.Member.Name).Distinct().Except([sleeper.Name])];
        Assert.That(revived, Is.Empty, $"seed {seed}");
        Assert.That(isBack, $"seed {seed}");
        Assert.That(cluster.AllAgree(), $"seed {seed}");
    }

    [Test]
    [FewSeeds]
    public void A_paused_node_does_not_gossip_about_members_that_came_and_failed([Range(1, 20)] int seed)
    {
        using var cluster = VirtualCluster.Start(6, seed);
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(2)));
        VirtualNode sleeper = cluster.Nodes[5];
        sleeper.Pause();
        VirtualNode brief = cluster.AddNode("brief");
        cluster.Run(() => brief.JoinAsync(cluster.Nodes[0]));
        cluster.Advance(TimeSpan.FromSeconds(50));
        brief.Crash();
        cluster.Advance(TimeSpan.FromSeconds(60));
        int told = cluster.Nodes[0].Events.Count;

        sleeper.Resume();
        cluster.Advance(TimeSpan.FromMinutes(2));

        Assert.That(cluster.Nodes[0].Events.Skip(told).Select(change => change.Member.Name).Distinct(), Is.EqualTo(new[] { sleeper.Name }), $"seed {seed}");
        Assert.That(cluster.AllAgree(), $"seed {seed}");
    }

    [TestCase(1)]
    [TestCase(2)]
    [Category("Long")]
    public void A_paused_node_lists_the_cluster_that_replaced_its_own_within_2_minutes(int seed)
    {
        const int Nodes = 20;
        VirtualCluster? running = null;
        var seeds = new RunningSeeds(() => running!.RunningNodes.Reverse().Take(8).Select(node => $"{node.EndPoint}"));
        using var cluster = new VirtualCluster(seed, GossipOptions.Lan() with { SeedProvider = seeds });
        running = cluster;
        VirtualNode sleeper = cluster.AddNode("sleeper");
        VirtualNode[] old = [.. Enumerable.Range(1, Nodes - 1).Select(i => cluster.AddNode($"old-{i}"))];
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(2)));
        sleeper.Pause();
        cluster.Advance(TimeSpan.FromMinutes(5)); // nodes that start from now on have never heard of it
        foreach (VirtualNode node in old)
        {
            cluster.AddNode($"new-{node.Name}");
            cluster.Advance(TimeSpan.FromSeconds(10));
            node.Leave();
        }

        cluster.Advance(TimeSpan.FromHours(1));
        sleeper.Resume();

        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(2)), () => $"seed {seed}: it lists {sleeper.Cluster.AliveCount}");
    }

    [Test]
    [Category("Long")]
    [Category("Release")]
    public void Nodes_that_were_all_paused_for_a_night_are_one_cluster([Values(1, 2, 3)] int seed, [Values(0, 2)] int apart)
    {
        using var cluster = VirtualCluster.Start(30, seed);
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(2)));
        cluster.Advance(TimeSpan.FromSeconds(20));
        foreach (VirtualNode node in cluster.Nodes)
        {
            node.Pause();
        }

        cluster.Advance(TimeSpan.FromHours(8));
        foreach (VirtualNode node in cluster.Nodes)
        {
            node.Resume();
            cluster.Advance(TimeSpan.FromMilliseconds(100 * apart));
        }

        cluster.Advance(TimeSpan.FromSeconds(1));
        VirtualNode next = cluster.AddNode("next");
        cluster.Run(() => next.JoinAsync(cluster.Nodes[0]));
        TimeSpan joined = cluster.Elapsed;
        bool isWhole = cluster.RunUntil(cluster.AllAgree, TimeSpan.FromSeconds(10));
        TestContext.Out.WriteLine($"seed {seed}: whole {(cluster.Elapsed - joined).TotalSeconds:F1} s after the join");
        Assert.That(isWhole, $"seed {seed}");
        cluster.Advance(TimeSpan.FromMinutes(1));
        Assert.That(cluster.AllAgree(), $"seed {seed}");
    }

    /// <summary>Each of them then hears of others that no longer name the rest: they are in the same doubt.</summary>
    [Test]
    [Category("Release")]
    public void Nodes_that_were_all_paused_for_a_minute_suspect_no_member([Values] bool isClockSet)
    {
        using var cluster = new VirtualCluster(seed: 1, GossipOptions.Lan() with { ReportSuspicions = true });
        VirtualNode[] nodes = [.. cluster.AddAcquainted([.. Enumerable.Range(0, 60).Select(i => $"node-{i}")])];
        cluster.Advance(TimeSpan.FromMinutes(1));
        int[] told = [.. nodes.Select(node => node.Events.Count)];

        TimeSpan pause = TimeSpan.FromMinutes(1);
        Array.ForEach(nodes, node => (isClockSet ? (Action)(() => node.JumpClock(pause)) : node.Pause)());
        if (!isClockSet)
        {
            cluster.Advance(pause);
            Array.ForEach(nodes, node => node.Resume());
        }

        cluster.Advance(TimeSpan.FromMinutes(1));

        Assert.That(nodes.SelectMany((node, i) => node.Events.Skip(told[i])), Is.Empty);
    }

    [Test]
    [FewSeeds]
    public void A_paused_node_declares_no_member_failed([Values(1, 2, 3)] int seed)
    {
        using var cluster = VirtualCluster.Start(8, seed);
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(2)));
        VirtualNode sleeper = cluster.Nodes[5];

        sleeper.Pause();
        cluster.Advance(TimeSpan.FromHours(1));
        sleeper.Resume();
        cluster.Advance(TimeSpan.FromMinutes(1));

        Assert.That(sleeper.Events, Has.None.InstanceOf<MemberFailed>(), $"seed {seed}");
        Assert.That(cluster.AllAgree(), $"seed {seed}");
    }

    /// <summary>The paused nodes have equal views. The newcomer has never heard of the ended members, so it would believe them.</summary>
    [Test]
    public void Paused_nodes_of_a_large_cluster_do_not_vouch_for_ended_members([Values(2, 30)] int paused)
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode[] nodes = [.. cluster.AddAcquainted([.. Enumerable.Range(0, 44).Select(i => $"node-{i}")])];
        VirtualNode[] sleepers = nodes[..paused], ended = nodes[^4..];
        cluster.Advance(TimeSpan.FromSeconds(5));
        Array.ForEach(sleepers, node => node.Pause());
        Array.ForEach(ended, node => node.Crash());
        cluster.Advance(TimeSpan.FromSeconds(120));
        VirtualNode newcomer = cluster.AddNode("newcomer");
        cluster.Run(() => newcomer.JoinAsync(nodes[paused]));

        Array.ForEach(sleepers, node => node.Resume());
        cluster.Advance(TimeSpan.FromSeconds(45));

        Assert.That(newcomer.Events.Select(change => change.Member.Name).Intersect(ended.Select(node => node.Name)), Is.Empty);
        Assert.That(cluster.AllAgree());
    }

    [Test]
    public void A_pause_of_two_seconds_changes_nothing()
    {
        using var cluster = VirtualCluster.Start(8, seed: 1);
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(2)));
        cluster.Advance(TimeSpan.FromSeconds(20));
        int[] told = [.. cluster.Nodes.Select(node => node.Events.Count)];

        cluster.Nodes[5].Pause();
        cluster.Advance(TimeSpan.FromSeconds(2));
        cluster.Nodes[5].Resume();
        cluster.Advance(TimeSpan.FromMinutes(1));

        Assert.That(cluster.Nodes.Select(node => node.Events.Count), Is.EqualTo(told));
    }

    private sealed class RunningSeeds(Func<IEnumerable<string>> seeds) : ISeedProvider
    {
        public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken) => new([.. seeds()]);
    }
}
