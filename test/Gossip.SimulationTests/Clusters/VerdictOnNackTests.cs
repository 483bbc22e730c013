using Gossip.Members;
using Gossip.Simulation;

namespace Gossip.SimulationTests.Clusters;

/// <summary>
/// A crash in a cluster so small, with so few retransmissions, that gossip often misses one of the members. That member
/// eventually probes the dead one, and learns of it from the members that it asks for help.
/// </summary>
public sealed class VerdictOnNackTests
{
    /// <summary>
    /// A round of four probes, one that fails, the shortest suspicion; and from one probe to the next of the same member it is less than
    /// two rounds, each of which has an order of its own.
    /// </summary>
    private static readonly TimeSpan s_soon = TimeSpan.FromSeconds(4 + 1 + 3 + 7);

    private static readonly ProtocolRules s_gossipAlone = ProtocolRules.All with { PushNews = false, RepairViews = false };

    [Test]
    [FewSeeds]
    public void All_members_detect_a_crash_soon([Range(1, 40)] int seed) =>
        Assert.That(TimeToNotice(seed, s_gossipAlone), Is.LessThanOrEqualTo(s_soon), $"seed {seed}");

    [Test]
    [Category("Medium")]
    public void A_node_that_missed_the_verdict_waits_the_longest_suspicion_without_the_rule()
    {
        TimeSpan longest = Enumerable.Range(1, 40).Max(seed => TimeToNotice(seed, s_gossipAlone with { VerdictOnNacks = false }));

        Assert.That(longest, Is.GreaterThan(s_soon));
    }

    private static TimeSpan TimeToNotice(int seed, ProtocolRules rules)
    {
        using VirtualCluster cluster = VirtualCluster.Start(5, seed, GossipOptions.Local() with { Rules = rules });
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(2)));
        cluster.Advance(TimeSpan.FromSeconds(30));
        VirtualNode crashed = cluster.Nodes[^1];
        TimeSpan start = cluster.Elapsed;

        crashed.Crash();
        Assert.That(cluster.RunUntil(() => cluster.RunningNodes.All(node => !node.Sees(crashed)), TimeSpan.FromMinutes(2)));
        return cluster.Elapsed - start;
    }
}
