using Gossip.Members;
using Gossip.Security;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.SimulationTests.Diagnostics;
using Gossip.SimulationTests.UserMessages;

namespace Gossip.SimulationTests.Clusters;

/// <summary>A network that has never carried a datagram.</summary>
public sealed class TcpOnlyTests
{
    private static readonly TimeSpan Enough = TimeSpan.FromMinutes(1);
    private static readonly LinkConditions NoDatagrams = LinkConditions.Default with { PacketLoss = 1 };

    [Test]
    public void Nodes_that_start_together_agree_before_a_regular_exchange([Values(1, 2, 3)] int seed, [Values(2, 5, 12)] int nodes)
    {
        using VirtualCluster cluster = Start(nodes, seed);

        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromSeconds(10)));
    }

    [Test]
    public void The_cluster_is_healthy_and_each_node_logs_at_most_one_line([Values(2, 6)] int nodes)
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = Settled(nodes, GossipOptions.Lan() with { LoggerFactory = log });

        cluster.Advance(TimeSpan.FromMinutes(3));

        Assert.That(cluster.Nodes.Select(node => (node.Cluster.PacketReachability, node.Cluster.HealthScore)), Is.All.EqualTo((PacketReachability.Reachable, 0)));
        Assert.That(cluster.Nodes.SelectMany(node => node.Events), Has.None.InstanceOf<MemberFailed>());
        string[] lines = [.. log.Lines.Where(line => line.Contains("UDP", StringComparison.Ordinal))];
        Assert.That(lines, Has.Length.InRange(1, nodes).And.All.Contain("uses TCP"));
    }

    [Test]
    public void News_reaches_all_members_within_a_second()
    {
        using VirtualCluster cluster = Settled(8);

        cluster.Run(() => cluster.Nodes[3].Cluster.UpdateMetadataAsync(new byte[] { 7 }));
        cluster.Advance(TimeSpan.FromSeconds(1));

        Assert.That(
            cluster.Nodes.Select(node => node.Cluster.Members.Single(member => member.Name == "node-3").Metadata.ToArray()), Is.All.EqualTo(new byte[] { 7 }));
    }

    [Test]
    public void A_message_arrives_once_with_its_source([Values] Delivery delivery, [Values] bool hasKey)
    {
        using VirtualCluster cluster = Settled(3, GossipOptions.Lan() with { Keyring = hasKey ? new Keyring(new byte[32]) : null });
        List<UserMessage> received = cluster.Read(cluster.Nodes[2]);

        cluster.Send(cluster.Nodes[1], cluster.Nodes[2].Cluster.LocalMember, new byte[] { 1 }, delivery);
        cluster.Advance(TimeSpan.FromSeconds(1));

        Assert.That(received.Select(message => message.Source.Address), Is.EqualTo([cluster.Nodes[1].EndPoint.Address]));
    }

    [Test]
    public void A_flood_of_packets_is_refused_in_part_and_does_not_end_the_link()
    {
        using var readings = MetricRecorder.OfNode("flooding");
        using VirtualCluster cluster = Settled(1);
        VirtualNode sender = cluster.AddNode("flooding");
        cluster.Run(() => sender.JoinAsync(cluster.Nodes[0]));
        cluster.Advance(Enough);
        List<UserMessage> received = cluster.Read(cluster.Nodes[0]);
        Member receiver = cluster.Nodes[0].Cluster.LocalMember;

        Assert.Throws<DeliveryFailedException>(
            () => cluster.Run(() => Task.WhenAll(Enumerable.Range(0, 5000).Select(_ => sender.Cluster.SendAsync(receiver, new byte[1000])))));
        cluster.Advance(TimeSpan.FromMilliseconds(100));

        Assert.That(received, Is.Not.Empty);
        Assert.That((readings["gossip.link.active"], readings["gossip.link.ends closed"] + readings["gossip.link.ends broken"]), Is.EqualTo((1.0, 0.0)));
    }

    [TestCase(CrashKind.ProcessLost, 2)]
    [TestCase(CrashKind.MachineLost, 12)]
    public void A_crash_is_known_to_all(CrashKind kind, int seconds)
    {
        using VirtualCluster cluster = Settled(7);

        cluster.Nodes[4].Crash(kind);
        cluster.Advance(TimeSpan.FromSeconds(seconds));

        Assert.That(cluster.RunningNodes.Select(node => node.StateOf(cluster.Nodes[4])), Is.All.EqualTo(MemberState.Failed));
        Assert.That(cluster.RunningNodes.Select(node => node.Cluster.Members.Count), Is.All.EqualTo(6));
    }

    [Test]
    public void A_goodbye_is_heard_within_a_second([Values(0.3, 60)] double uptime)
    {
        using VirtualCluster cluster = Settled(3);
        VirtualNode job = cluster.AddNode();
        cluster.Run(() => job.JoinAsync(cluster.Nodes[0]));
        cluster.Advance(TimeSpan.FromSeconds(uptime));
        TimeSpan started = cluster.Elapsed;

        Assert.That(cluster.Run(() => job.Cluster.LeaveAsync()));
        Assert.That(cluster.Elapsed - started, Is.LessThan(TimeSpan.FromSeconds(1)));
        cluster.Advance(TimeSpan.FromSeconds(1));
        Assert.That(cluster.Nodes.Take(3).Select(node => node.StateOf(job)), Is.All.EqualTo(MemberState.Left));
    }

    [Test]
    public void Datagrams_are_used_again_when_they_pass()
    {
        using VirtualCluster cluster = Settled(3);
        List<UserMessage> received = cluster.Read(cluster.Nodes[1]);

        cluster.Network.Conditions = LinkConditions.Default;
        cluster.Advance(TimeSpan.FromSeconds(15));
        cluster.Network.Conditions = NoDatagrams;
        cluster.Send(cluster.Nodes[0], cluster.Nodes[1].Cluster.LocalMember, new byte[] { 1 });
        cluster.Advance(TimeSpan.FromSeconds(1));

        Assert.That(received, Is.Empty, "the message was a datagram");
    }

    [Test]
    public void A_member_of_an_earlier_version_stays_alive_and_is_named_in_a_warning()
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = Settled(2, GossipOptions.Lan() with { LoggerFactory = log });
        VirtualNode earlier = cluster.AddNode("earlier", options => options with { Rules = ProtocolRules.All with { DetourPackets = false } });
        cluster.Run(() => earlier.JoinAsync(cluster.Nodes[0]));

        cluster.Advance(TimeSpan.FromMinutes(2));

        Assert.That(cluster.AllAgree());
        Assert.That(cluster.Nodes.SelectMany(node => node.Events), Has.None.InstanceOf<MemberFailed>());
        Assert.That(log.Lines, Has.Some.Match("^earlier at .* something blocks UDP"));
    }

    private static VirtualCluster Start(int nodes, int seed, GossipOptions? options = null)
    {
        var cluster = new VirtualCluster(seed, options);
        cluster.Network.Conditions = NoDatagrams;
        for (int i = 0; i < nodes; i++)
        {
            cluster.AddNode();
        }

        cluster.JoinAll();
        return cluster;
    }

    private static VirtualCluster Settled(int nodes, GossipOptions? options = null)
    {
        VirtualCluster cluster = Start(nodes, seed: 1, options);
        cluster.Advance(Enough);
        Assert.That(cluster.AllAgree());
        return cluster;
    }
}
