using Gossip.Members;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using Gossip.SimulationTests.Exploration;
using Gossip.Wire;

namespace Gossip.SimulationTests.Clusters;

/// <summary>
/// A member with memberlist's rules is paused and refutes its suspicion. It gossips the refutation a few times and ignores the old accusation from
/// then on, so a node that missed that gossip has to ask for it.
/// </summary>
public sealed class MissedRefutationTests
{
    private static readonly ProtocolRules s_withoutAsking = ProtocolRules.All with { AskSuspects = false };

    /// <summary>How a node that misses the refutation hears of the accusation.</summary>
    public enum Heard
    {
        /// <summary>By its own probe or by gossip. Its own suspicion expires.</summary>
        Suspicion,

        /// <summary>Another node's verdict arrives while the suspicion runs.</summary>
        SuspicionAndVerdict,

        /// <summary>Its own probes never fail, and another node's verdict is the first that it hears.</summary>
        OnlyVerdict,
    }

    [Test]
    [FewSeeds]
    public void A_node_that_missed_a_refutation_does_not_call_the_member_failed([Values] Heard heard, [Range(1, 10)] int seed) =>
        Assert.That(MissRefutation(heard, seed, ProtocolRules.All), Is.Empty, $"seed {seed}");

    [Test]
    [FewSeeds]
    public void A_running_member_fails_when_suspects_are_not_asked([Values] Heard heard, [Range(1, 10)] int seed) =>
        Assert.That(
            MissRefutation(heard, seed, s_withoutAsking),
            Is.EqualTo([heard == Heard.Suspicion ? FailureReason.SuspicionExpired : FailureReason.ReportedByMember]),
            $"seed {seed}");

    /// <summary>Without the time for gossip, every node whose ping waited for the member would ask for its state.</summary>
    [TestCase(50)]
    [TestCase(1000, Category = "Exhaustive")]
    public void A_refutation_that_gossip_spreads_causes_no_request_for_state(int nodes)
    {
        using VirtualCluster cluster = StartQuiet(nodes, ProtocolRules.Memberlist with { AskSuspects = true });
        VirtualNode paused = cluster.Nodes[^1];
        TimeSpan shortest = ClusterScale.SuspicionTimeout(4, nodes, 1.Seconds());

        // Each pause ends at another moment of the round in which suspects are pinged.
        foreach (double share in new[] { 0.3, 0.4, 0.5 })
        {
            paused.Pause();
            Until(cluster, () => cluster.Nodes.Any(node => node.StateOf(paused) == MemberState.Suspect));
            cluster.Advance(shortest * share);
            paused.Resume();
            long connections = cluster.Network.Statistics.Connections;
            cluster.Advance(shortest);

            Assert.That(cluster.Nodes.Select(node => node.StateOf(paused)), Is.All.EqualTo(MemberState.Alive));
            Assert.That(cluster.Network.Statistics.Connections - connections, Is.Zero, $"paused for {share} of the suspicion");
        }
    }

    [TestCase(50)]
    [TestCase(1000, Category = "Exhaustive")]
    public void A_lost_machine_is_known_as_soon_for_a_few_more_pings(int nodes)
    {
        (TimeSpan Known, long Packets) without = LoseMachine(nodes, s_withoutAsking), with = LoseMachine(nodes, ProtocolRules.All);

        TestContext.Out.WriteLine($"{nodes} nodes: known after {with.Known} with {with.Packets} packets; without the rule {without}");
        Assert.That(with.Known, Is.EqualTo(without.Known));
        Assert.That(with.Packets - without.Packets, Is.InRange(nodes, 4 * nodes));
    }

    /// <summary>Three nodes of each kind; one of each is paused for 3 s, a thousand times. Gossip misses nodes only by chance here.</summary>
    [Test]
    [Category("Exhaustive")]
    public void Short_pauses_in_a_mixed_cluster_cause_fewer_false_failures([Values(0, 0.2)] double loss)
    {
        (int Own, int Peers) without = PauseOften(loss, s_withoutAsking), with = PauseOften(loss, ProtocolRules.All);

        TestContext.Out.WriteLine($"{loss:P0} loss, failures reported by nodes of this library and by peers: {with}; without the rule {without}");
        Assert.That(with.Own, Is.LessThan(without.Own));
    }

    private static (int Own, int Peers) PauseOften(double loss, ProtocolRules rules)
    {
        using var cluster = new VirtualCluster(seed: 1, GossipOptions.Lan() with { Rules = ProtocolRules.Memberlist });
        VirtualNode[] own = [.. Enumerable.Range(0, 3).Select(_ => cluster.AddNode(configure: options => options with { Rules = rules }))];
        VirtualNode[] peers = [.. Enumerable.Range(0, 3).Select(_ => cluster.AddNode())];
        cluster.JoinAll();
        cluster.Network.Conditions = new LinkConditions { PacketLoss = loss };
        for (int i = 0; i < 1000; i++)
        {
            Until(cluster, () => cluster.Nodes.All(node => cluster.Nodes.All(other => node.StateOf(other) == MemberState.Alive)));
            cluster.Advance(3.Seconds());
            own[0].Pause();
            peers[0].Pause();
            cluster.Advance(3.Seconds());
            own[0].Resume();
            peers[0].Resume();
        }

        return (own.Sum(node => node.Events.OfType<MemberFailed>().Count()), peers.Sum(node => node.Events.OfType<MemberFailed>().Count()));
    }

    /// <returns>The reasons of the failures that the node reports.</returns>
    private static FailureReason[] MissRefutation(Heard heard, int seed, ProtocolRules rules)
    {
        // A regular push/pull would bring the refutation by chance.
        using var cluster = new VirtualCluster(seed, GossipOptions.Lan() with { PushPullInterval = TimeSpan.Zero, Rules = ProtocolRules.Memberlist });
        VirtualNode node = cluster.AddNode("node", options => options with { Rules = rules });
        VirtualNode member = cluster.AddNode("member", LosingRefutations), other = cluster.AddNode("other", LosingRefutations);
        cluster.JoinAll();
        Until(cluster, cluster.AllAgree);
        cluster.Advance(10.Seconds());

        if (heard == Heard.OnlyVerdict)
        {
            Tell(member, Messages.Suspect(member.Name, other.Name, incarnation: 1));
        }
        else
        {
            member.Pause();
            Until(cluster, () => node.StateOf(member) == MemberState.Suspect);
            cluster.Advance(heard == Heard.Suspicion ? 2.Seconds() : TimeSpan.Zero);
            member.Resume();
        }

        // The time after which a verdict is believed.
        cluster.Advance(2.Seconds());
        Assert.That(member.Cluster.LocalMember.Incarnation, Is.EqualTo(2), "it has refuted, once");
        if (heard != Heard.Suspicion)
        {
            Tell(node, Messages.Dead(member.Name, other.Name, incarnation: 1));
        }

        cluster.Advance(30.Seconds());
        return [.. node.Events.OfType<MemberFailed>().Select(failed => failed.Reason)];

        void Tell(VirtualNode receiver, byte[] message) => other.Transport.TrySendPacket(message, new NodeAddress(receiver.Name, receiver.EndPoint));

        GossipOptions LosingRefutations(GossipOptions options) => options with
        {
            Transport = new TamperedTransport(
                options.Transport!,
                (packet, bytes) => packet.Destination.Equals(node.EndPoint)
                    && packet.Messages.Any(message => message is { Type: MessageType.Alive, Incarnation: > 1 }) ? [] : [bytes]),
        };
    }

    private static (TimeSpan Known, long Packets) LoseMachine(int nodes, ProtocolRules rules)
    {
        using VirtualCluster cluster = StartQuiet(nodes, rules);
        VirtualNode lost = cluster.Nodes[^1];
        (TimeSpan start, long packets) = (cluster.Elapsed, cluster.Network.Statistics.PacketsSent);

        lost.Crash();
        Until(cluster, () => cluster.RunningNodes.All(node => !node.Sees(lost)));
        return (cluster.Elapsed - start, cluster.Network.Statistics.PacketsSent - packets);
    }

    /// <summary>Starts nodes that open no stream except to ask a suspect.</summary>
    private static VirtualCluster StartQuiet(int nodes, ProtocolRules rules)
    {
        var cluster = new VirtualCluster(
            seed: 1, GossipOptions.Lan() with { PushPullInterval = TimeSpan.Zero, AllowStreamPing = _ => false, Rules = rules });
        Assert.That(cluster.AddAcquainted([.. Enumerable.Range(0, nodes).Select(i => $"node-{i}")]).Count(), Is.EqualTo(nodes));
        cluster.Advance(2.Seconds());
        return cluster;
    }

    private static void Until(VirtualCluster cluster, Func<bool> condition)
    {
        TimeSpan limit = cluster.Elapsed + 120.Seconds();
        while (!condition())
        {
            Assert.That(cluster.Elapsed, Is.LessThan(limit));
            cluster.Advance(TimeSpan.FromMilliseconds(50));
        }
    }
}
