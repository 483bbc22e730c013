using Gossip.Members;
using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.SimulationTests.Clusters;

/// <summary>Nodes that are on time now, but ran late a moment ago.</summary>
public sealed class RecentlyLateNodeTests
{
    private const int Seed = 1;

    [TestCase(false, ExpectedResult = true)]
    [TestCase(true, ExpectedResult = false)]
    public bool One_missed_probe_raises_a_suspicion_unless_the_prober_was_late(bool wasLate)
    {
        using VirtualCluster cluster = Start(2, wasLate);
        (VirtualNode prober, VirtualNode target) = (cluster.Nodes[0], cluster.Nodes[1]);

        target.Pause();
        cluster.Advance(TimeSpan.FromSeconds(1.99));

        return prober.StateOf(target) == MemberState.Suspect;
    }

    [Test]
    public void A_node_that_was_late_suspects_a_member_after_two_missed_probes()
    {
        using VirtualCluster cluster = Start(2, wasLate: true);

        cluster.Nodes[1].Crash();
        cluster.Advance(TimeSpan.FromSeconds(5.1)); // without nacks, each missed probe makes the periods longer

        Assert.That(cluster.Nodes[0].StateOf(cluster.Nodes[1]), Is.EqualTo(MemberState.Suspect));
    }

    [Test]
    public void Nodes_that_were_late_know_of_three_ended_processes_within_a_second()
    {
        using VirtualCluster cluster = Start(30, wasLate: true);

        Array.ForEach([.. cluster.Nodes.TakeLast(3)], node => node.Crash(CrashKind.ProcessLost));

        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromSeconds(1)), $"seed {Seed}");
    }

    [Test]
    [Category("Medium")]
    public void After_repeated_stalls_a_crash_beside_a_join_is_known_within_a_second()
    {
        using VirtualCluster cluster = Start(40, wasLate: false);
        for (int i = 0; i < 8; i++)
        {
            MakeLate(cluster);
            cluster.Advance(TimeSpan.FromSeconds(2));
        }

        cluster.Nodes[^1].Crash(CrashKind.ProcessLost);
        VirtualNode newcomer = cluster.AddNode();
        cluster.Run(() => newcomer.JoinAsync(cluster.Nodes[0]));

        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromSeconds(1)), $"seed {Seed}");
    }

    [Test]
    [Category("Long")]
    [Category("Release")]
    public void Nodes_that_were_late_follow_a_mass_restart_at_a_much_lower_rate()
    {
        ProtocolRules oneByOne = ProtocolRules.All with { PushNews = false, RepairViews = false };
        (long late, long onTime) = (RestartHalfElsewhere(wasLate: true, oneByOne), RestartHalfElsewhere(wasLate: false, oneByOne));
        long[] inBatches = [RestartHalfElsewhere(wasLate: true, ProtocolRules.All), RestartHalfElsewhere(wasLate: false, ProtocolRules.All)];

        TestContext.Out.WriteLine($"seed {Seed}: {late} against {onTime}; in batches {inBatches[0]} and {inBatches[1]}");
        Assert.That(late, Is.LessThan(onTime * 2 / 3));
        Assert.That(inBatches, Has.All.LessThan(late), "batches cost still less, late or not");
    }

    [Test]
    [Category("Long")]
    public void Nodes_that_were_late_heal_a_partition()
    {
        using VirtualCluster cluster = Start(80, wasLate: false);
        cluster.Network.Divide(cluster.Nodes.Take(40).Select(node => node.Transport));
        cluster.Advance(TimeSpan.FromSeconds(20));
        MakeLate(cluster);

        cluster.Network.Heal();

        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromSeconds(60)), $"seed {Seed}");
    }

    /// <returns>The number of packets in the first four seconds. With the default rules, all must know the new addresses after 30 more.</returns>
    private static long RestartHalfElsewhere(bool wasLate, ProtocolRules rules)
    {
        using VirtualCluster cluster = Start(80, wasLate, rules);
        long before = cluster.Network.Statistics.PacketsSent;
        VirtualNode[] gone = [.. cluster.Nodes.TakeLast(40)];
        Array.ForEach(gone, node => node.Crash());
        foreach (VirtualNode back in gone.Select(cluster.RestartElsewhere))
        {
            cluster.Simulator.Start(() => back.JoinAsync(cluster.Nodes[0]));
        }

        cluster.Advance(TimeSpan.FromSeconds(4));
        long packets = cluster.Network.Statistics.PacketsSent - before;
        Assert.That(!rules.RepairViews || cluster.RunUntil(cluster.AllAgree, TimeSpan.FromSeconds(30)), $"seed {Seed}");
        return packets;
    }

    private static VirtualCluster Start(int count, bool wasLate, ProtocolRules? rules = null)
    {
        var cluster = VirtualCluster.Start(count, Seed, GossipOptions.Lan() with { Rules = rules ?? ProtocolRules.All });
        cluster.Advance(TimeSpan.FromSeconds(5));
        if (wasLate)
        {
            MakeLate(cluster);
        }

        cluster.Advance(TimeSpan.FromSeconds(10));
        Assert.That(cluster.Nodes.Select(node => node.Cluster.HealthScore), Has.All.Zero);
        return cluster;
    }

    private static void MakeLate(VirtualCluster cluster)
    {
        List<VirtualNode> nodes = [.. cluster.RunningNodes];
        nodes.ForEach(node => node.Pause());
        cluster.Advance(TimeSpan.FromSeconds(1.5));
        nodes.ForEach(node => node.Resume());
    }
}
