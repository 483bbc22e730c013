using Gossip.Members;
using Gossip.Simulation;
using Gossip.SimulationTests.Exploration;

namespace Gossip.SimulationTests.Diagnostics;

/// <summary>All members stay alive behind a firewall that passes streams but no packets. A node that cannot send them over links reports it.</summary>
public sealed class BlockedPacketsTests
{
    private static readonly TimeSpan Enough = TimeSpan.FromMinutes(1);

    private bool _isWalled;

    [SetUp]
    public void TakeTheWallDown() => _isWalled = false;

    [Test]
    public void A_node_whose_packets_are_blocked_stays_alive_and_reports_it()
    {
        using var readings = MetricRecorder.OfNode("blocked");
        using var log = new RecordedLog();
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode blocked = cluster.AddNode("blocked", options => BehindTheWall(options) with { LoggerFactory = log });
        cluster.AddNode();
        cluster.AddNode();
        cluster.JoinAll();
        Assert.That(cluster.RunUntil(() => cluster.AllAgree() && blocked.Cluster.PacketReachability == PacketReachability.Reachable, Enough));
        Assert.That((readings["gossip.reachability reachable"], readings["gossip.members.stream_only"]), Is.EqualTo((1.0, 0.0)));

        _isWalled = true;
        cluster.Advance(TimeSpan.FromMinutes(2));

        Assert.That(cluster.AllAgree(), "every node is alive for every other");
        Assert.That(blocked.Cluster.PacketReachability, Is.EqualTo(PacketReachability.Blocked));
        Assert.That((readings["gossip.reachability blocked"], readings["gossip.reachability reachable"]), Is.EqualTo((1.0, 0.0)));
        Assert.That(readings["gossip.members.stream_only"], Is.EqualTo(2));
        Assert.That(readings["gossip.probes packets_blocked"], Is.GreaterThan(20));
        string[] lines = [.. log.Lines.Where(line => line.Contains("something blocks UDP", StringComparison.Ordinal))];
        Assert.That(lines, Has.Length.InRange(8, 13), "one in each ten seconds of two minutes");
        Assert.That(lines.Skip(1), Has.All.Contains("more like this were left out"));

        _isWalled = false;
        Assert.That(cluster.RunUntil(() => blocked.Cluster.PacketReachability == PacketReachability.Reachable, Enough));
        Assert.That((readings["gossip.reachability blocked"], readings["gossip.members.stream_only"]), Is.EqualTo((0.0, 0.0)));
    }

    [Test]
    public void A_node_can_tell_whether_its_own_or_others_packets_are_blocked()
    {
        using var cluster = new VirtualCluster(seed: 1, GossipOptions.Lan() with { IndirectChecks = 1 });
        VirtualNode node = cluster.AddNode(), other = cluster.AddNode();
        VirtualNode walledIn = cluster.AddNode(configure: BehindTheWall);
        cluster.JoinAll();
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));

        _isWalled = true;
        cluster.Advance(Enough);

        Assert.That(cluster.AllAgree());
        Assert.That(
            (node.Cluster.PacketReachability, other.Cluster.PacketReachability, walledIn.Cluster.PacketReachability),
            Is.EqualTo((PacketReachability.PartlyBlocked, PacketReachability.PartlyBlocked, PacketReachability.Blocked)));
    }

    /// <summary>A node none of whose packets goes out while the wall stands.</summary>
    private GossipOptions BehindTheWall(GossipOptions options) =>
        options with
        {
            Transport = new TamperedTransport(options.Transport!, (_, packet) => _isWalled ? [] : [packet]),
            Rules = ProtocolRules.All with { DetourPackets = false },
        };
}
