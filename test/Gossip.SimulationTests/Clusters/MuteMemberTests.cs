using Gossip.Members;
using Gossip.Simulation;

namespace Gossip.SimulationTests.Clusters;

/// <summary>
/// A muted member declares some others failed, and is declared failed. When it is heard again, so are its
/// verdicts: of members that run, and that have heard of no accusation. With the local preset each piece of news is sent twice only.
/// </summary>
public sealed class MuteMemberTests
{
    [Test]
    [FewSeeds]
    public void A_node_heard_again_has_no_running_member_declared_failed([Range(1, 40)] int seed) =>
        Assert.That(WronglyGivenUp(seed, ProtocolRules.All), Is.Empty, $"seed {seed}");

    /// <summary>That happens with one seed in a few hundred.</summary>
    [Test]
    [Category("Long")]
    public void Running_members_fail_when_refutations_travel_only_by_gossip()
    {
        ProtocolRules gossipOnly = ProtocolRules.All with { AnswerAccusers = false, AskSuspects = false, PushNews = false, RepairViews = false };

        Assert.That(Enumerable.Range(1, 2_000).Any(seed => WronglyGivenUp(seed, gossipOnly).Length > 0));
    }

    /// <summary>Members that nodes other than the muted one declared failed, except the muted one.</summary>
    private static string[] WronglyGivenUp(int seed, ProtocolRules rules)
    {
        using VirtualCluster cluster = VirtualCluster.Start(5, seed, GossipOptions.Local() with { Rules = rules });
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(2)));
        VirtualNode mute = cluster.Nodes[^1];
        VirtualNode[] others = [.. cluster.Nodes.Except([mute])];
        cluster.Network.Mute([mute.Transport], others.Select(node => node.Transport));
        // Longer than the longest suspicion, which is 18 s: by then it has given others up.
        cluster.Advance(TimeSpan.FromSeconds(22));
        cluster.Network.Heal();
        cluster.Advance(TimeSpan.FromMinutes(1));
        return [.. others.SelectMany(node => node.Events).OfType<MemberFailed>().Select(failed => failed.Member.Name).Where(name => name != mute.Name)];
    }
}
