using Gossip.Members;
using Gossip.Simulation;

namespace Gossip.SimulationTests.Clusters;

/// <summary>A node that was deaf while others answered its accusations, and hears again before its suspicions run out.</summary>
public sealed class RepeatedRefutationTests
{
    [Test]
    [FewSeeds]
    public void A_node_that_missed_a_refutation_gets_it_again([Range(1, 10)] int seed)
    {
        using VirtualCluster cluster = WithDeafNode(seed, ProtocolRules.All);

        Assert.That(WronglyGivenUp(cluster), Is.Empty, $"seed {seed}");
    }

    [Test]
    public void Responsive_members_fail_when_refutations_are_not_repeated()
    {
        int failures = Enumerable.Range(1, 10).Sum(seed =>
        {
            using VirtualCluster cluster = WithDeafNode(seed, ProtocolRules.All with { RepeatRefutations = false, BuddyOnAcks = false, AskSuspects = false, RepairViews = false });
            return WronglyGivenUp(cluster).Length;
        });

        Assert.That(failures, Is.Positive);
    }

    /// <summary>All but the deaf one, which may itself be given up since it did not answer.</summary>
    private static string[] WronglyGivenUp(VirtualCluster cluster) =>
    [
        .. cluster.Nodes.SelectMany(node => node.Events).OfType<MemberFailed>()
            .Select(failed => failed.Member.Name).Where(name => name != cluster.Nodes[0].Name),
    ];

    /// <summary>The first of five hears no other node for a while, too briefly to fail; the others hear its accusations.</summary>
    private static VirtualCluster WithDeafNode(int seed, ProtocolRules rules)
    {
        VirtualCluster cluster = VirtualCluster.Start(
            5,
            seed,
            GossipOptions.Lan() with { PushPullInterval = TimeSpan.FromMinutes(10), SuspicionMultiplier = 16, AllowStreamPing = _ => false, Rules = rules });
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(2)));
        cluster.Advance(TimeSpan.FromSeconds(30));
        cluster.Network.Mute(cluster.Nodes.Skip(1).Select(node => node.Transport), [cluster.Nodes[0].Transport]);
        cluster.Advance(TimeSpan.FromSeconds(8));
        cluster.Network.Heal();
        cluster.Advance(TimeSpan.FromMinutes(2));
        return cluster;
    }
}
