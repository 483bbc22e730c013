using Gossip.Members;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using Gossip.SimulationTests.Exploration;
using Gossip.Wire;

namespace Gossip.SimulationTests.Clusters;

/// <summary>Members change their metadata all the time, in a cluster that is large enough for floods.</summary>
[Category("Medium")]
public sealed class BusyClusterTests
{
    private const int Seed = 1;
    private const int Members = 40;

    private static readonly GossipOptions s_probesOnly = GossipOptions.Lan() with
    {
        PushPullInterval = TimeSpan.Zero,
        Rules = ProtocolRules.All with { DetectCrashes = false },
    };

    [TestCase(20, 0, 0.02)]
    [TestCase(100, 0, 0.3)]
    [TestCase(20, 0.1, 2)]
    public void All_know_of_a_change_soon_while_others_go_on(int rate, double loss, double seconds)
    {
        using VirtualCluster cluster = Start();
        cluster.Network.Conditions = new LinkConditions { PacketLoss = loss };
        KeepChanging(cluster, rate, [.. cluster.Nodes.Skip(5)]);
        cluster.Advance(3.Seconds());

        foreach (VirtualNode node in cluster.Nodes.Take(5))
        {
            cluster.Advance(TimeSpan.FromMilliseconds(510));
            Assert.That(TimeOfChange(cluster, node), Is.LessThan(seconds));
        }
    }

    [Test]
    public void A_member_sends_at_most_130_packets_and_40_kB_a_second_and_opens_no_connection()
    {
        using VirtualCluster cluster = Start(s_probesOnly);
        KeepChanging(cluster, rate: 100, [.. cluster.Nodes]);
        cluster.Advance(2.Seconds());
        InMemoryNetworkStatistics sent = cluster.Network.Statistics;
        (long packets, long bytes) = (sent.PacketsSent, sent.PacketBytesSent);

        cluster.Advance(4.Seconds());

        Assert.That((sent.PacketsSent - packets) / 4 / Members, Is.LessThanOrEqualTo(130));
        Assert.That((sent.PacketBytesSent - bytes) / 4 / Members, Is.LessThanOrEqualTo(40_000));
        Assert.That(sent.Connections, Is.Zero);
    }

    [Test]
    public void Every_member_reports_a_brief_member_beside_a_busy_one()
    {
        using VirtualCluster cluster = Start();
        VirtualNode[] members = [.. cluster.Nodes];
        KeepChanging(cluster, rate: 10, [members[1]]);
        cluster.Advance(8.Seconds());
        VirtualNode brief = cluster.AddNode("brief");

        cluster.Run(() => brief.JoinAsync(members[0]));
        cluster.Advance(TimeSpan.FromMilliseconds(100));
        brief.Leave();

        Assert.That(
            members.Select(node => node.Events.OfType<MemberJoined>().Count(joined => joined.Member.Name == "brief")), Has.All.EqualTo(1));
    }

    [Test]
    public void A_join_costs_no_other_member_a_connection_while_news_flows()
    {
        using VirtualCluster cluster = Start(s_probesOnly);
        KeepChanging(cluster, rate: 100, [.. cluster.Nodes]);
        cluster.Advance(1.Seconds());
        VirtualNode newcomer = cluster.AddNode("newcomer");

        cluster.Run(() => newcomer.JoinAsync(cluster.Nodes[0]));
        cluster.Advance(4.Seconds());

        Assert.That(cluster.AllAgree());
        Assert.That(cluster.Network.Statistics.Connections, Is.LessThanOrEqualTo(2), "the newcomer may fetch what it has missed meanwhile");
    }

    [Test]
    public void All_know_within_a_second_when_all_members_change_together()
    {
        using VirtualCluster cluster = Start();

        cluster.Simulator.Start(() => Task.WhenAll(cluster.Nodes.Select(node => node.Cluster.UpdateMetadataAsync(new byte[512]))));
        cluster.Advance(1.Seconds());

        Assert.That(cluster.Nodes.Select(node => node.Cluster.Members.Count(member => !member.Metadata.IsEmpty)), Has.All.EqualTo(Members));
    }

    [Test]
    public void Lost_news_is_fetched_with_the_next_probes_while_other_news_flows([Range(1, 3)] int seed)
    {
        using var cluster = new VirtualCluster(seed, s_probesOnly);
        for (int i = 0; i < 10; i++)
        {
            cluster.AddNode(
                configure: options => options with { Transport = new TamperedTransport(options.Transport!, WithoutNewsOfFirst) });
        }

        cluster.JoinAll();
        cluster.Advance(10.Seconds());
        KeepChanging(cluster, rate: 50, [.. cluster.Nodes.Skip(1)]);
        cluster.Advance(2.Seconds());

        Assert.That(TimeOfChange(cluster, cluster.Nodes[0]), Is.LessThan(5), $"seed {seed}");

        static byte[][] WithoutNewsOfFirst(Simulation.Exploration.Invariants.SentPacket packet, byte[] bytes) =>
            packet.Messages.Any(message => message is { Type: MessageType.Alive, Subject: "node-0" })
                && !packet.Messages.Any(message => message.Type is MessageType.Ping or MessageType.Ack) ? [] : [bytes];
    }

    [Test]
    public void Fetches_become_rare_on_a_network_that_is_slower_than_expected()
    {
        using VirtualCluster cluster = Start(s_probesOnly);
        cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(TimeSpan.FromMilliseconds(150)) };
        KeepChanging(cluster, rate: 10, [.. cluster.Nodes]);
        cluster.Advance(10.Seconds());
        long before = cluster.Network.Statistics.Connections;

        cluster.Advance(15.Seconds());

        Assert.That(
            4 * (cluster.Network.Statistics.Connections - before) / Members, Is.LessThanOrEqualTo(10), "for each member in a minute");
    }

    [Test]
    public void A_refused_member_that_keeps_changing_causes_no_connections()
    {
        using var cluster = VirtualCluster.Start(6, Seed, s_probesOnly);
        VirtualNode refused = cluster.Nodes[5];
        VirtualNode picky = cluster.AddNode(
            "picky", options => options with { MemberFilter = new Filter(member => member.Name != refused.Name) });
        cluster.Run(() => picky.JoinAsync(cluster.Nodes[0]));
        cluster.Advance(10.Seconds());
        long before = cluster.Network.Statistics.Connections;

        KeepChanging(cluster, rate: 0.5, [refused]);
        cluster.Advance(120.Seconds());

        Assert.That(cluster.Network.Statistics.Connections, Is.EqualTo(before));
    }

    [Test]
    public void Changes_cause_no_connection_to_a_node_without_digests()
    {
        using VirtualCluster cluster = Start(GossipOptions.Lan() with { Rules = s_probesOnly.Rules });
        VirtualNode peer = cluster.AddNode("peer", options => options with { Rules = ProtocolRules.Memberlist });
        cluster.Run(() => peer.JoinAsync(cluster.Nodes[0]));
        KeepChanging(cluster, rate: 10, [.. cluster.Nodes]);
        cluster.Advance(5.Seconds());
        long before = cluster.Network.Statistics.Connections;

        cluster.Advance(15.Seconds());

        Assert.That(cluster.Network.Statistics.Connections - before, Is.LessThanOrEqualTo(Members / 2), "only the periodic exchanges");
    }

    private static VirtualCluster Start(GossipOptions? options = null)
    {
        var cluster = new VirtualCluster(Seed, options);
        Assert.That(cluster.AddAcquainted([.. Enumerable.Range(0, Members).Select(i => $"node-{i}")]).Count(), Is.EqualTo(Members));
        cluster.Advance(2.Seconds());
        return cluster;
    }

    private static void KeepChanging(VirtualCluster cluster, double rate, VirtualNode[] among) => cluster.Simulator.Start(async () =>
    {
        var random = new Random(Seed);
        for (int version = 1; ; version++)
        {
            byte[] metadata = BitConverter.GetBytes(version);
            VirtualNode node = among[random.Next(among.Length)];
            _ = cluster.Simulator.Start(() => node.Cluster.UpdateMetadataAsync(metadata));
            await Task.Delay(TimeSpan.FromSeconds(1 / rate), cluster.Simulator.Time);
        }
    });

    /// <returns>The seconds until all know of a member's first metadata.</returns>
    private static double TimeOfChange(VirtualCluster cluster, VirtualNode changing)
    {
        TimeSpan started = cluster.Elapsed;
        cluster.Simulator.Start(() => changing.Cluster.UpdateMetadataAsync(new byte[] { 1 }));
        foreach (VirtualNode node in cluster.Nodes)
        {
            Assert.That(Knows(node) || cluster.RunUntil(() => Knows(node), 10.Seconds()), $"{node.Name} never knows");
        }

        return (cluster.Elapsed - started).TotalSeconds;

        bool Knows(VirtualNode node) => node.Cluster.TryGetMember(changing.Name, out Member? member) && !member.Metadata.IsEmpty;
    }
}
