using System.Globalization;
using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.SimulationTests.Clusters;

/// <summary>A goodbye reaches all members, and the node that said it is never reported as failed.</summary>
public sealed class LeaveTests
{
    [Test]
    [FewSeeds]
    [Category("Medium")]
    public void A_paused_node_does_not_revive_members_that_left_meanwhile([Values(1, 2)] int seed)
    {
        using var cluster = VirtualCluster.Start(6, seed);
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(2)));
        VirtualNode[] first = [.. cluster.Nodes];
        VirtualNode watcher = first[0], paused = first[5];
        paused.Stall();
        for (int i = 1; i < 5; i++)
        {
            VirtualNode next = cluster.AddNode($"new-{i}");
            cluster.Run(() => next.JoinAsync(watcher));
            cluster.Advance(TimeSpan.FromSeconds(10));
            first[i].Leave();
            cluster.Advance(TimeSpan.FromSeconds(60));
        }

        paused.Resume();
        cluster.Advance(TimeSpan.FromMinutes(5));

        string[] left = [.. first[1..5].Select(node => node.Name)];
        Assert.That(watcher.Events.OfType<MemberFailed>().Select(change => change.Member.Name).Intersect(left), Is.Empty, $"seed {seed}");
        Assert.That(cluster.AllAgree(), $"seed {seed}");
    }

    [Test]
    [Category("Medium")]
    public void An_exchange_with_a_member_that_is_leaving_raises_no_alarm()
    {
        using var log = new RecordedLog();
        GossipOptions options = GossipOptions.Lan() with { PushPullInterval = TimeSpan.FromMilliseconds(100), LoggerFactory = log };
        using var cluster = VirtualCluster.Start(3, seed: 1, options);
        for (int i = 0; i < 50; i++)
        {
            VirtualNode node = cluster.AddNode();
            cluster.Run(() => node.JoinAsync(cluster.Nodes[0]));
            cluster.Advance(TimeSpan.FromSeconds(1));

            node.Leave();
        }

        Assert.That(log.Lines.Where(line => line.StartsWith("Push/pull", StringComparison.Ordinal)), Is.Empty);
    }

    [Test]
    public void A_node_refused_for_its_name_leaves_immediately()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode seed = cluster.AddNode("shop"), node = cluster.AddNode("shop");
        Assert.That(() => cluster.Run(() => node.JoinAsync(seed)), Throws.InstanceOf<JoinFailedException>());
        TimeSpan before = cluster.Elapsed;

        cluster.Run(() => node.Cluster.LeaveAsync());

        Assert.That(cluster.Elapsed - before, Is.LessThan(TimeSpan.FromSeconds(1)));
    }

    [Test]
    public void A_node_refused_for_its_label_leaves_immediately()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode seed = cluster.AddNode();
        VirtualNode node = cluster.AddNode(configure: options => options with { Label = "other" });
        Assert.Throws<JoinFailedException>(() => cluster.Run(() => node.JoinAsync(seed)));
        TimeSpan started = cluster.Elapsed;

        node.Leave();

        Assert.That(cluster.Elapsed - started, Is.LessThan(TimeSpan.FromSeconds(0.1)));
    }

    [TestCase(200, 10, 1, Category = "Long")]
    [TestCase(1000, 10, 1, Category = "Long,Release")]
    [TestCase(1000, 10, 2, Category = "Exhaustive")]
    public void All_members_of_a_large_cluster_see_a_leave_within_seconds(int nodes, int seconds, int seed)
    {
        using VirtualCluster cluster = AcquaintedCluster(nodes, seed, out VirtualNode[] all);
        VirtualNode leaver = all[^1];
        TimeSpan started = cluster.Elapsed;

        leaver.Leave();
        TimeSpan left = cluster.Elapsed - started;
        bool heard = cluster.RunUntil(() => all[..^1].All(node => node.StateOf(leaver) == MemberState.Left), TimeSpan.FromSeconds(seconds));

        TestContext.Out.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"{nodes} members, seed {seed}: down after {left.TotalMilliseconds:F0} ms, heard by all after {(cluster.Elapsed - started).TotalSeconds:F1} s"));
        Assert.That(left, Is.LessThan(TimeSpan.FromSeconds(0.1)));
        Assert.That(heard, $"seed {seed}");
        Assert.That(cluster.Nodes.SelectMany(node => node.Events), Has.None.InstanceOf<MemberFailed>());
    }

    [Test]
    [FewSeeds]
    [Category("Medium")]
    public void No_member_fails_when_a_third_of_the_cluster_leaves_together([Range(1, 20)] int seed)
    {
        using VirtualCluster cluster = AcquaintedCluster(60, seed, out VirtualNode[] all);
        VirtualNode[] leavers = all[40..];

        cluster.Run(() => Task.WhenAll(leavers.Select(leaver => leaver.LeaveAsync())));
        cluster.Advance(TimeSpan.FromMinutes(1));

        Assert.That(cluster.AllAgree(), $"seed {seed}");
        string[] failed = [.. cluster.RunningNodes.SelectMany(node => node.Events).OfType<MemberFailed>().Select(failed => failed.Member.Name).Distinct()];
        Assert.That(failed, Is.Empty, $"seed {seed}");
    }

    [Test]
    [FewSeeds]
    public void A_leave_is_heard_when_other_members_died_unnoticed([Range(1, 5)] int seed)
    {
        using VirtualCluster cluster = AcquaintedCluster(30, seed, out VirtualNode[] all);
        foreach (VirtualNode dead in all[15..29])
        {
            dead.Crash();
        }

        all[29].Leave();
        // Half of the gossip goes to dead members, so now and then one has to wait for its next push/pull.
        bool heard = cluster.RunUntil(() => all[..15].All(node => node.StateOf(all[29]) == MemberState.Left), TimeSpan.FromSeconds(35));

        Assert.That(heard, $"seed {seed}");
    }

    [Test]
    [FewSeeds]
    public void A_node_that_leaves_while_its_join_is_cancelled_does_not_fail([Range(1, 40)] int seed)
    {
        using var cluster = new VirtualCluster(seed);
        VirtualNode[] members = [.. Enumerable.Range(0, 3).Select(_ => cluster.AddNode())];
        cluster.JoinAll();
        VirtualNode joiner = cluster.AddNode();
        cluster.Network.Conditions = LinkConditions.Default with
        {
            Latency = LatencyDistribution.Constant(TimeSpan.FromMilliseconds(50)),
            StreamLoss = 0.4,
        };

        cluster.Run(async () =>
        {
            using var cancellation = new CancellationTokenSource(TimeSpan.FromMilliseconds(25 * (seed % 20)), cluster.Simulator.Time);
            Task<JoinResult> join = joiner.Cluster.JoinAsync([$"{members[0].EndPoint}"], cancellation.Token);
            await Task.WhenAny(join);
            await joiner.Cluster.LeaveAsync();
            await joiner.Cluster.ShutdownAsync();
        });
        cluster.Advance(TimeSpan.FromMinutes(2));

        Assert.That(members.SelectMany(node => node.Events), Has.None.InstanceOf<MemberFailed>(), $"seed {seed}");
        Assert.That(members.All(node => node.Cluster.AliveCount == members.Length), $"seed {seed}");
    }

    private static VirtualCluster AcquaintedCluster(int nodes, int seed, out VirtualNode[] all)
    {
        var cluster = new VirtualCluster(seed);
        all = [.. cluster.AddAcquainted([.. Enumerable.Range(0, nodes).Select(i => $"node-{i}")])];
        cluster.Advance(TimeSpan.FromSeconds(2));
        return cluster;
    }
}
