using Gossip.Members;
using Gossip.Simulation;
using Gossip.Simulation.Scenarios;
using Gossip.SimulationTests.Exploration;
using Gossip.Wire;

namespace Gossip.SimulationTests.Clusters;

/// <summary>
/// A member with memberlist's rules returns after it has failed. It gossips that only a few times, and its peers refuse a new address and do not
/// pass it on. A node that missed the news learns it from the member's probes.
/// </summary>
public sealed class MissedReturnTests
{
    private static readonly ProtocolRules s_withoutAsking = ProtocolRules.All with { RepairViews = false };

    [Test]
    [FewSeeds]
    public void A_node_that_missed_a_return_learns_it_from_a_probe([Values] bool elsewhere, [Range(1, 10)] int seed) =>
        Assert.That(LearnsOfReturn(elsewhere, seed, ProtocolRules.All), Is.True, $"seed {seed}");

    [Test]
    [FewSeeds]
    public void A_member_that_is_back_stays_failed_when_it_is_not_asked([Values] bool elsewhere, [Range(1, 10)] int seed) =>
        Assert.That(LearnsOfReturn(elsewhere, seed, s_withoutAsking), Is.False, $"seed {seed}");

    /// <summary>Three nodes of each kind with the local preset, whose gossip misses nodes by chance. One of each returns at a new address.</summary>
    [Test]
    [Category("Exhaustive")]
    public void A_peer_at_a_new_address_is_known_within_two_rounds_of_its_probes()
    {
        TimeSpan[] without = ReturnOften(s_withoutAsking), with = ReturnOften(ProtocolRules.All);

        TimeSpan twoRounds = 13.Seconds();
        TestContext.Out.WriteLine(
            $"Longest of {with.Length}: {with.Max()}; without the rule {without.Max()}, and {without.Count(time => time > twoRounds)} too late");
        Assert.That(with, Is.All.LessThanOrEqualTo(twoRounds));
    }

    private static TimeSpan[] ReturnOften(ProtocolRules rules) => [.. Enumerable.Range(1, 1000).Select(seed => ReturnElsewhere(seed, rules))];

    private static TimeSpan ReturnElsewhere(int seed, ProtocolRules rules)
    {
        using var cluster = new VirtualCluster(seed, GossipOptions.Local() with { Rules = rules });
        VirtualNode[] own = [.. Enumerable.Range(0, 3).Select(_ => cluster.AddNode())];
        VirtualNode[] peers = [.. Enumerable.Range(0, 3).Select(_ => cluster.AddNode(configure: LikeSerf))];
        cluster.JoinAll();
        Until(cluster, cluster.AllAgree);
        own[2].Crash();
        peers[2].Crash();
        own[2] = cluster.RestartElsewhere(own[2]);
        cluster.Run(() => own[2].JoinAsync(own[0]));
        Until(cluster, () => own[..2].Concat(peers[..2]).All(node => !node.Sees(peers[2])));

        TimeSpan start = cluster.Elapsed;
        VirtualNode back = cluster.RestartElsewhere(peers[2]);
        cluster.Run(() => back.JoinAsync(own[0]));
        Until(cluster, () => own.All(node => Has(node, back)));
        return cluster.Elapsed - start;

        static GossipOptions LikeSerf(GossipOptions options) => options with
        {
            Rules = ProtocolRules.Memberlist,
            DeadNodeReclaimTime = TimeSpan.FromHours(1),
            HealInterval = TimeSpan.Zero,
        };
    }

    private static bool LearnsOfReturn(bool elsewhere, int seed, ProtocolRules rules)
    {
        // A push/pull would bring the news by chance.
        using var cluster = new VirtualCluster(
            seed, GossipOptions.Lan() with { PushPullInterval = TimeSpan.Zero, HealInterval = TimeSpan.Zero, Rules = ProtocolRules.Memberlist });
        VirtualNode node = cluster.AddNode("node", options => options with { Rules = rules });
        VirtualNode other = cluster.AddNode("other", LosingReturns), member = cluster.AddNode("member", LosingReturns);
        cluster.JoinAll();
        Until(cluster, cluster.AllAgree);
        member.Crash();
        Until(cluster, () => !node.Sees(member) && !other.Sees(member));

        VirtualNode back = elsewhere ? cluster.RestartElsewhere(member) : cluster.Restart(member);
        cluster.Run(() => back.JoinAsync(other));
        return cluster.RunUntil(() => Has(node, back), 6.Seconds());

        GossipOptions LosingReturns(GossipOptions options) => options with
        {
            Transport = new TamperedTransport(
                options.Transport!,
                (packet, bytes) => packet.Destination.Equals(node.EndPoint)
                    && packet.Messages.Any(message => message is { Type: MessageType.Alive, Incarnation: > 1 }) ? [] : [bytes]),
        };
    }

    private static bool Has(VirtualNode node, VirtualNode member) =>
        node.Cluster.Members.Any(known => known.Name == member.Name && known.EndPoint.Equals(member.EndPoint));

    private static void Until(VirtualCluster cluster, Func<bool> condition) => Assert.That(cluster.RunUntil(condition, 300.Seconds()), Is.True);
}
