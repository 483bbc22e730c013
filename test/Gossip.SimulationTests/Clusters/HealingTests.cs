using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.SimulationTests.Clusters;

/// <summary>Clusters that were partitioned for longer than failed members are remembered.</summary>
public sealed class HealingTests
{
    private static readonly TimeSpan Enough = TimeSpan.FromMinutes(2);
    private static readonly TimeSpan PastTheReapTime = TimeSpan.FromMinutes(5);

    [Test]
    [FewSeeds]
    public void A_cluster_in_three_partitions_heals_within_two_heal_intervals([Values(1, 2, 3, 4, 5)] int seed)
    {
        using var cluster = VirtualCluster.Start(15, seed);
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        DivideFor(cluster, PastTheReapTime, parts: 3);
        Assert.That(cluster.Nodes.Select(node => node.Cluster.AliveCount), Is.All.EqualTo(5), $"seed {seed}");

        Assert.That(cluster.RunUntil(cluster.AllAgree, 2 * GossipOptions.Lan().HealInterval), $"seed {seed}");
    }

    [Test]
    [Category("Long")]
    public void Members_that_never_return_do_not_delay_healing([Values(1, 2, 3)] int seed)
    {
        using var cluster = VirtualCluster.Start(4, seed);
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        VirtualNode[] lasting = [.. cluster.Nodes];
        for (int i = 0; i < 4; i++)
        {
            VirtualNode[] jobs = [.. Enumerable.Range(0, 25).Select(number => cluster.AddNode($"job-{i}-{number}"))];
            cluster.Run(() => Task.WhenAll(jobs.Select(job => job.JoinAsync(lasting[0]))));
            cluster.Advance(TimeSpan.FromSeconds(20));
            Array.ForEach(jobs, job => job.Crash());
            cluster.Advance(TimeSpan.FromSeconds(90));
        }

        Partition partition = cluster.Network.Divide(lasting.Take(2).Select(node => node.Transport));
        cluster.Advance(PastTheReapTime);
        partition.Dispose();

        Assert.That(
            cluster.RunUntil(() => lasting.All(node => node.Cluster.AliveCount == lasting.Length), 8 * GossipOptions.Lan().HealInterval), $"seed {seed}");
    }

    [Test]
    [Category("Long")]
    public void Two_nodes_that_are_left_of_many_heal_as_fast_as_two()
    {
        using var cluster = VirtualCluster.Start(200, seed: 1);
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        cluster.Run(() => Task.WhenAll(cluster.Nodes.Skip(2).Select(node => node.LeaveAsync())));
        cluster.Advance(TimeSpan.FromMinutes(1));

        using (cluster.Network.Divide([cluster.Nodes[0].Transport]))
        {
            cluster.Advance(TimeSpan.FromMinutes(2));
            Assert.That(cluster.Nodes.Take(2).Select(node => node.Cluster.AliveCount), Is.All.EqualTo(1));
        }

        Assert.That(cluster.RunUntil(() => cluster.Nodes[0].Cluster.AliveCount == 2, 4 * GossipOptions.Lan().HealInterval));
    }

    [Test]
    public void A_node_whose_members_have_all_vanished_trusts_itself_again()
    {
        using var cluster = VirtualCluster.Start(5, seed: 1);
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        foreach (VirtualNode node in cluster.Nodes.Skip(1))
        {
            node.Crash();
        }

        Assert.That(cluster.RunUntil(() => cluster.Nodes[0].Cluster is { AliveCount: 1, HealthScore: 0 }, TimeSpan.FromMinutes(3)));
    }

    [Test]
    public void Partitions_stay_apart_when_healing_is_off()
    {
        using var cluster = VirtualCluster.Start(6, seed: 1, GossipOptions.Lan() with { HealInterval = TimeSpan.Zero });
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        DivideFor(cluster, PastTheReapTime, parts: 2);

        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(20)), Is.False);
    }

    [Test]
    public void A_node_joins_once_its_seed_is_up()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode seed = cluster.AddNode();
        seed.Crash(CrashKind.ProcessLost);
        VirtualNode joiner = cluster.AddNode();
        Assert.That(() => cluster.Run(() => joiner.JoinAsync(seed)), Throws.InstanceOf<JoinFailedException>());

        cluster.Restart(seed);

        Assert.That(cluster.RunUntil(cluster.AllAgree, 2 * GossipOptions.Lan().HealInterval));
    }

    [Test]
    public void Another_node_at_the_address_of_a_lost_member_is_left_alone()
    {
        using var cluster = VirtualCluster.Start(3, seed: 1);
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        VirtualNode lost = cluster.Nodes[2];
        lost.Crash(CrashKind.ProcessLost);
        Assert.That(cluster.RunUntil(() => cluster.Nodes[0].StateOf(lost) is null && cluster.Nodes[1].StateOf(lost) is null, Enough));

        VirtualNode stranger = cluster.AddNode("stranger", endPoint: lost.EndPoint);
        cluster.Advance(TimeSpan.FromMinutes(30));

        Assert.That((stranger.Cluster.AliveCount, cluster.Nodes[0].Cluster.AliveCount), Is.EqualTo((1, 2)));
    }

    [Test]
    public void A_lost_member_is_forgotten_in_the_end()
    {
        using var cluster = VirtualCluster.Start(2, seed: 1, GossipOptions.Lan() with { Limits = new() { RememberLostMembers = TimeSpan.FromMinutes(10) } });
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        cluster.Nodes[1].Crash();
        cluster.Advance(TimeSpan.FromMinutes(12));
        long before = cluster.Network.Statistics.PacketsSent + cluster.Network.Statistics.Connections;

        cluster.Advance(TimeSpan.FromMinutes(30));

        Assert.That(cluster.Network.Statistics.PacketsSent + cluster.Network.Statistics.Connections, Is.EqualTo(before));
    }

    private static void DivideFor(VirtualCluster cluster, TimeSpan time, int parts)
    {
        // Two sides divided from everyone else are three parts.
        Partition[] partitions =
        [
            .. Enumerable.Range(1, parts - 1).Select(part =>
                cluster.Network.Divide(cluster.Nodes.Where((_, index) => index % parts == part).Select(node => node.Transport))),
        ];
        cluster.Advance(time);
        foreach (Partition partition in partitions)
        {
            partition.Dispose();
        }
    }
}
