using System.Buffers;
using System.Net;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.SimulationTests.Clusters;

/// <summary>Members whose packets come from elsewhere than they say they are, as behind a translator of addresses.</summary>
public sealed class SeenElsewhereTests
{
    private RecordedLog _log = null!;

    [SetUp]
    public void StartRecording() => _log = new RecordedLog();

    [TearDown]
    public void StopRecording() => _log.Dispose();

    [Test]
    public void A_member_that_sends_from_another_address_is_logged_with_both()
    {
        using VirtualCluster cluster = Joined(out VirtualNode node, out VirtualNode member);
        InMemoryTransport elsewhere = Listen(cluster);

        SendPing(cluster, elsewhere, node, member.EndPoint, member.Name);

        Assert.That(Warnings(), Has.Length.EqualTo(1));
        Assert.That(Warnings()[0], Does.Contain(member.Name).And.Contain($"{member.EndPoint}").And.Contain($"{elsewhere.EndPoint}"));
    }

    [Test]
    public void The_warning_is_logged_once_per_interval()
    {
        using VirtualCluster cluster = Joined(out VirtualNode node, out VirtualNode member);
        InMemoryTransport elsewhere = Listen(cluster);

        for (int i = 0; i < 5; i++)
        {
            SendPing(cluster, elsewhere, node, member.EndPoint, member.Name);
        }

        Assert.That(Warnings(), Has.Length.EqualTo(1));
        cluster.Advance(TimeSpan.FromSeconds(25));
        SendPing(cluster, elsewhere, node, member.EndPoint, member.Name);
        Assert.That(Warnings(), Has.Length.EqualTo(2));
    }

    [Test]
    public void A_member_that_others_do_not_reach_at_its_advertised_port_is_logged()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode node = cluster.AddNode("node", options => options with { LoggerFactory = _log });
        VirtualNode mapped = cluster.AddNode("mapped", options => options with { AdvertiseEndPoint = new IPEndPoint(IPAddress.Parse("10.0.0.2"), 17999) });
        cluster.Run(() => mapped.Cluster.JoinAsync([$"{node.EndPoint}"]));

        cluster.Advance(TimeSpan.FromMinutes(1));

        Assert.That(Warnings(), Is.Not.Empty);
        Assert.That(Warnings()[0], Does.Contain("10.0.0.2:17999").And.Contain($"{mapped.EndPoint}"));
    }

    [Test]
    public void Strangers_and_members_at_their_own_address_are_not_logged()
    {
        using VirtualCluster cluster = Joined(out VirtualNode node, out VirtualNode member);
        InMemoryTransport stranger = Listen(cluster);

        SendPing(cluster, stranger, node, stranger.EndPoint, "stranger");
        SendPing(cluster, stranger, node, member.EndPoint, "stranger");
        cluster.Advance(TimeSpan.FromMinutes(1));

        Assert.That(Warnings(), Is.Empty);
    }

    private VirtualCluster Joined(out VirtualNode node, out VirtualNode member)
    {
        var cluster = new VirtualCluster(seed: 1);
        VirtualNode first = node = cluster.AddNode("node", options => options with { LoggerFactory = _log });
        VirtualNode second = member = cluster.AddNode("member");
        cluster.Run(() => second.Cluster.JoinAsync([$"{first.EndPoint}"]));
        cluster.Advance(TimeSpan.FromSeconds(5));
        return cluster;
    }

    private string[] Warnings() => [.. _log.Lines.Where(line => line.Contains("its packets come from", StringComparison.Ordinal))];

    private static InMemoryTransport Listen(VirtualCluster cluster)
    {
        InMemoryTransport transport = cluster.Network.CreateTransport();
        cluster.Run(() => transport.StartAsync(CancellationToken.None).AsTask());
        return transport;
    }

    private static void SendPing(VirtualCluster cluster, InMemoryTransport from, VirtualNode to, IPEndPoint claimedSource, string claimedName)
    {
        var ping = new ArrayBufferWriter<byte>();
        PingMessage.Write(ping, 1, "", claimedSource.Address.GetAddressBytes(), (ushort)claimedSource.Port, claimedName);
        from.TrySendPacket(ping.WrittenSpan, new NodeAddress("", to.EndPoint));
        cluster.Advance(TimeSpan.FromMilliseconds(100));
    }
}
