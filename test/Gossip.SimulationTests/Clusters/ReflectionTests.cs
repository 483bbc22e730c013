using System.Buffers;
using System.Net;
using Gossip.Members;
using Gossip.Simulation;
using Gossip.Simulation.Exploration.Invariants;
using Gossip.Simulation.Network;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.SimulationTests.Clusters;

/// <summary>What strangers can make a node send, and to which addresses.</summary>
public sealed class ReflectionTests
{
    [Test]
    public void A_ping_with_a_forged_source_is_answered_to_its_real_one()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode node = cluster.AddNode();
        InMemoryTransport stranger = Listen(cluster), victim = Listen(cluster);

        SendPing(stranger, node.EndPoint, victim.EndPoint, "victim");
        cluster.Advance(TimeSpan.FromMilliseconds(100));

        Assert.That(Received(stranger), Has.Count.EqualTo(1));
        Assert.That(Received(victim), Is.Empty);
    }

    [Test]
    public void A_strangers_ping_gets_only_an_ack()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode node = cluster.AddNode();
        cluster.Run(() => node.Cluster.UpdateMetadataAsync(new byte[512]));
        node.Cluster.AckPayload = Enumerable.Range(0, 100).Select(number => (byte)number).ToArray();
        InMemoryTransport stranger = Listen(cluster);

        SendPing(stranger, node.EndPoint, stranger.EndPoint, "stranger");
        cluster.Advance(TimeSpan.FromMilliseconds(100));

        Assert.That(Received(stranger).Single(), Has.Length.LessThan(40));
    }

    [Test]
    public void A_packet_full_of_pings_gets_only_a_few_acks()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode node = cluster.AddNode();
        InMemoryTransport stranger = Listen(cluster);
        byte[] packet = [(byte)MessageType.Compound, 255, .. Repeated(0, 2), .. Repeated((byte)MessageType.Ping, 0x80)];

        stranger.TrySendPacket(packet, new NodeAddress("", node.EndPoint));
        cluster.Advance(TimeSpan.FromMilliseconds(100));

        Assert.That(Received(stranger), Has.Count.EqualTo(4));

        static IEnumerable<byte> Repeated(params byte[] bytes) => Enumerable.Repeat(bytes, 255).SelectMany(each => each);
    }

    /// <summary>A stranger that has recorded one ping of a member can send it any number of times.</summary>
    [Test]
    public void Forged_pings_of_a_departed_member_do_not_use_up_news()
    {
        using VirtualCluster cluster = VirtualCluster.Start(6, seed: 1);
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(1)));
        VirtualNode node = cluster.Nodes[0], gone = cluster.Nodes[5];
        InMemoryTransport stranger = Listen(cluster);
        gone.Crash(CrashKind.ProcessLost);
        Task updating = node.Cluster.UpdateMetadataAsync(new byte[] { 42 });
        int Informed() => cluster.RunningNodes.Count(other => other.Cluster.TryGetMember(node.Name, out Member? member) && member.Metadata.Length == 1);
        for (int i = 0; i < 1000 && Informed() < 5; i++)
        {
            SendPing(stranger, node.EndPoint, gone.EndPoint, gone.Name);
            cluster.Advance(TimeSpan.FromMilliseconds(3));
        }

        Assert.That(updating.IsCompletedSuccessfully);
        Assert.That(Informed(), Is.EqualTo(5));
    }

    [Test]
    public void A_flood_of_indirect_pings_is_bounded()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode node = cluster.AddNode();
        InMemoryTransport stranger = Listen(cluster), victim = Listen(cluster);
        var request = new ArrayBufferWriter<byte>();
        PingMessage.WriteIndirect(request, 7, victim.EndPoint.Address.GetAddressBytes(), (ushort)victim.EndPoint.Port, "victim", wantsNack: true);

        for (int i = 0; i < 4_000; i++)
        {
            stranger.TrySendPacket(request.WrittenSpan, new NodeAddress("", node.EndPoint));
        }

        cluster.Advance(TimeSpan.FromMilliseconds(100));
        Assert.That(Received(victim), Has.Count.EqualTo(1024));
        cluster.Advance(TimeSpan.FromSeconds(2));
        Assert.That(Received(stranger), Has.Count.EqualTo(1024), "one nack for each that was relayed");
    }

    [Test]
    public void A_strangers_indirect_ping_of_a_dead_member_gets_only_a_nack()
    {
        using VirtualCluster cluster = VirtualCluster.Start(3, seed: 1);
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(1)));
        VirtualNode node = cluster.Nodes[0], dead = cluster.Nodes[1];
        dead.Crash();
        Assert.That(cluster.RunUntil(() => node.StateOf(dead) == MemberState.Failed, TimeSpan.FromMinutes(2)));
        InMemoryTransport stranger = Listen(cluster);
        var request = new ArrayBufferWriter<byte>();
        PingMessage.WriteIndirect(request, 7, dead.EndPoint.Address.GetAddressBytes(), (ushort)dead.EndPoint.Port, dead.Name, wantsNack: true);

        stranger.TrySendPacket(request.WrittenSpan, new NodeAddress("", node.EndPoint));
        cluster.Advance(TimeSpan.FromSeconds(1));

        var nack = new ArrayBufferWriter<byte>();
        AckMessage.WriteNack(nack, 7);
        Assert.That(Received(stranger), Is.EqualTo(new[] { nack.WrittenSpan.ToArray() }));
    }

    [Test]
    public void A_flood_of_accusations_sends_one_answer_to_the_named_member()
    {
        GossipOptions options = GossipOptions.Lan();
        using VirtualCluster cluster = VirtualCluster.Start(2, seed: 1, options);
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(1)));
        cluster.Advance(TimeSpan.FromSeconds(30));
        VirtualNode accused = cluster.Nodes[0], member = cluster.Nodes[1];
        var sent = new SentTo(accused.Transport, member.EndPoint);
        cluster.Network.Observer = sent;

        Accuse(cluster, accused, member.Name);
        cluster.Advance(options.ProbeTimeout / 2);

        int gossiped = ClusterScale.RetransmitLimit(options.RetransmitMultiplier, members: 2);
        Assert.That(sent.Alive, Is.Positive.And.LessThanOrEqualTo(gossiped + 1));
    }

    [Test]
    public void Accusations_in_a_strangers_name_send_nothing_to_their_source()
    {
        using VirtualCluster cluster = VirtualCluster.Start(2, seed: 1);
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(1)));

        InMemoryTransport stranger = Accuse(cluster, cluster.Nodes[0], "stranger");
        cluster.Advance(TimeSpan.FromSeconds(1));

        Assert.That(Received(stranger), Is.Empty);
    }

    /// <summary>A stranger accuses a node a thousand times in a member's name.</summary>
    private static InMemoryTransport Accuse(VirtualCluster cluster, VirtualNode accused, string accuser)
    {
        InMemoryTransport stranger = Listen(cluster);
        var accusation = new ArrayBufferWriter<byte>();
        AccusationMessage.Write(accusation, MessageType.Suspect, incarnation: 1, accused.Name, accuser);
        for (int i = 0; i < 1_000; i++)
        {
            stranger.TrySendPacket(accusation.WrittenSpan, new NodeAddress("", accused.EndPoint));
        }

        return stranger;
    }

    private static InMemoryTransport Listen(VirtualCluster cluster)
    {
        InMemoryTransport transport = cluster.Network.CreateTransport();
        cluster.Run(() => transport.StartAsync(CancellationToken.None).AsTask());
        return transport;
    }

    /// <summary>A node that refuted a lie about its incarnation with a still higher one would not be believed by anyone again.</summary>
    [Test]
    public void A_lie_about_a_node_does_not_silence_it()
    {
        using var cluster = VirtualCluster.Start(4, seed: 1);
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(2)));
        cluster.Advance(TimeSpan.FromMinutes(5));
        VirtualNode accused = cluster.Nodes[2];
        InMemoryTransport stranger = cluster.Network.CreateTransport();
        var accusation = new ArrayBufferWriter<byte>();
        AccusationMessage.Write(accusation, MessageType.Suspect, 3_000_000_000, accused.Name, cluster.Nodes[1].Name);
        cluster.Run(async () => await stranger.StartAsync(CancellationToken.None));
        stranger.TrySendPacket(accusation.WrittenSpan, new NodeAddress("", accused.EndPoint));
        cluster.Advance(TimeSpan.FromSeconds(10));

        cluster.Run(() => accused.Cluster.UpdateMetadataAsync(new byte[] { 42 }));

        Assert.That(cluster.RunUntil(
            () => cluster.Nodes.All(node => node.Cluster.TryGetMember(accused.Name, out Member? member) && member.Metadata.Length == 1),
            TimeSpan.FromSeconds(10)));
    }

    private static void SendPing(InMemoryTransport from, IPEndPoint to, IPEndPoint claimedSource, string claimedName)
    {
        var ping = new ArrayBufferWriter<byte>();
        PingMessage.Write(ping, 1, "", claimedSource.Address.GetAddressBytes(), (ushort)claimedSource.Port, claimedName);
        from.TrySendPacket(ping.WrittenSpan, new NodeAddress("", to));
    }

    private static List<byte[]> Received(InMemoryTransport transport)
    {
        var received = new List<byte[]>();
        while (transport.Packets.TryRead(out Packet packet))
        {
            received.Add(packet.Payload.ToArray());
            packet.Return();
        }

        return received;
    }

    /// <summary>Counts the alive messages that one node sends to one address.</summary>
    private sealed class SentTo(InMemoryTransport sender, IPEndPoint receiver) : INetworkObserver
    {
        private readonly SentPacket _packet = new();

        public int Alive { get; private set; }

        public void PacketSent(InMemoryTransport from, IPEndPoint destination, ReadOnlySpan<byte> payload)
        {
            if (from == sender && destination.Equals(receiver))
            {
                _packet.Read(destination, payload);
                Alive += _packet.Messages.Count(message => message.Type == MessageType.Alive);
            }
        }
    }
}
