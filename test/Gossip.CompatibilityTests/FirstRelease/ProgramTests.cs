using System.Net;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Transports;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.CompatibilityTests.FirstRelease;

/// <summary>A program written against commit 1f37465. This file compiles and passes there, too, so it must use nothing later.</summary>
internal sealed class ProgramTests
{
    private static readonly GossipOptions Changed = GossipOptions.Lan() with
    {
        AdvertiseHost = "web-1.internal:7003",
        AwarenessMaximumMultiplier = 9,
        BroadcastQueueDepth = 4000,
        EnableStreamPings = false,
        HandoffQueueDepth = 2000,
        InboxDepth = 3000,
        JoinParallelism = 11,
        JoinRetryDelay = TimeSpan.FromSeconds(2),
        JoinRetryMaximumDelay = TimeSpan.FromMinutes(1),
        LeaveTimeout = TimeSpan.FromSeconds(6),
        LogInterval = TimeSpan.FromSeconds(7),
        MaximumInboxBytes = 70L << 20,
        MaximumMembers = 5000,
        MaximumPushPulls = 1003,
        MaximumStreamMemory = 10L << 30,
        MaximumStreams = 1001,
        MaximumStreamsOfOneSource = 1002,
        PacketBufferSize = 1300,
        PeerSaveInterval = TimeSpan.FromSeconds(3),
        RememberLostMembers = TimeSpan.FromDays(1),
        SuspicionMaximumTimeoutMultiplier = 8,
    };

    private static readonly Dictionary<string, string?> Settings = new()
    {
        ["AdvertiseHost"] = "web-1.internal:7003",
        ["AwarenessMaximumMultiplier"] = "9",
        ["BroadcastQueueDepth"] = "4000",
        ["EnableStreamPings"] = "false",
        ["HandoffQueueDepth"] = "2000",
        ["InboxDepth"] = "3000",
        ["JoinParallelism"] = "11",
        ["JoinRetryDelay"] = "00:00:02",
        ["JoinRetryMaximumDelay"] = "00:01:00",
        ["LeaveTimeout"] = "00:00:06",
        ["LogInterval"] = "00:00:07",
        ["MaximumInboxBytes"] = "73400320",
        ["MaximumMembers"] = "5000",
        ["MaximumPushPulls"] = "1003",
        ["MaximumStreamMemory"] = "10737418240",
        ["MaximumStreams"] = "1001",
        ["MaximumStreamsOfOneSource"] = "1002",
        ["PacketBufferSize"] = "1300",
        ["PeerSaveInterval"] = "00:00:03",
        ["RememberLostMembers"] = "1.00:00:00",
        ["SuspicionMaximumTimeoutMultiplier"] = "8",
    };

    private static IEnumerable<string> Names => Settings.Keys;

    [TestCaseSource(nameof(Names))]
    public void A_key_of_the_configuration_sets_its_option(string name)
    {
        IConfiguration configuration = new ConfigurationBuilder().AddInMemoryCollection([new($"Gossip:{name}", Settings[name])]).Build();
        var services = new ServiceCollection();
        services.AddGossip(configuration.GetSection("Gossip"));
        using ServiceProvider provider = services.BuildServiceProvider();
        Func<GossipOptions, object?> read = typeof(GossipOptions).GetProperty(name)!.GetValue;

        Assert.That(read(provider.GetRequiredService<IOptions<GossipOptions>>().Value), Is.EqualTo(read(Changed)).And.Not.EqualTo(read(GossipOptions.Lan())));
    }

    [Test]
    public void Changing_a_copy_of_the_options_leaves_the_original()
    {
        GossipOptions copy = Changed with { MaximumMembers = 7 };
        copy.InboxDepth = 8;

        Assert.That((copy.MaximumMembers, copy.InboxDepth, Changed.MaximumMembers, Changed.InboxDepth), Is.EqualTo((7, 8, 5000, 3000)));
    }

    [Test]
    public void Values_out_of_range_are_faults()
    {
        GossipOptions options = Changed with { AdvertiseHost = "two words", MaximumMembers = 1, JoinRetryDelay = default, PeerSaveInterval = default };

        Assert.That(options.Validate, Throws.TypeOf<GossipOptionsException>()
            .With.Message.Contains("two words").And.Message.Contains("MaximumMembers is 1,")
            .And.Message.Contains("JoinRetryDelay is 00:00:00").And.Message.Contains("PeerSaveInterval is 00:00:00"));
    }

    [TestCase("192.0.2.1", "192.0.2.1:7946")]
    [TestCase("192.0.2.1:7003", "192.0.2.1:7003")]
    [TestCase("[2001:db8::1]:7003", "[2001:db8::1]:7003")]
    public void AdvertiseHost_is_advertised(string host, string expected)
    {
        using var cluster = new VirtualCluster(seed: 1);

        VirtualNode node = cluster.AddNode(configure: options => options with { AdvertiseHost = host });

        Assert.That(node.Cluster.LocalMember.EndPoint, Is.EqualTo(IPEndPoint.Parse(expected)));
        Assert.That((Changed with { AdvertiseHost = host }).AdvertiseHost, Is.EqualTo(host));
    }

    [TestCase(true)]
    [TestCase(false)]
    public void Without_packets_members_stay_alive_only_with_stream_pings(bool isEnabled)
    {
        using var cluster = VirtualCluster.Start(2, seed: 1, GossipOptions.Lan() with { EnableStreamPings = isEnabled, AllowStreamPing = _ => true });
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(1)));

        cluster.Network.Conditions = LinkConditions.Default with { PacketLoss = 1 };

        Assert.That(cluster.RunUntil(() => cluster.Nodes[0].StateOf(cluster.Nodes[1]) != MemberState.Alive, TimeSpan.FromMinutes(1)), Is.Not.EqualTo(isEnabled));
    }

    [Test]
    public void JoinRetryDelay_is_the_longest_first_wait()
    {
        using var cluster = new VirtualCluster(seed: 1);
        var seeds = new CountingSeeds();
        cluster.AddNode(configure: options => options with { SeedProvider = seeds, JoinRetryDelay = TimeSpan.FromSeconds(20), HealInterval = default });

        cluster.Advance(TimeSpan.FromSeconds(9));
        Assert.That(seeds.Calls, Is.EqualTo(1));
        Assert.That(cluster.RunUntil(() => seeds.Calls == 2, TimeSpan.FromSeconds(12)));
    }

    [Test]
    public void PeerSaveInterval_is_the_shortest_time_between_saves()
    {
        using var cluster = new VirtualCluster(seed: 1);
        var store = new MemoryStore();
        VirtualNode node = cluster.AddNode(configure: options => options with { PeerStore = store, PeerSaveInterval = TimeSpan.FromMinutes(1) });
        (VirtualNode second, VirtualNode third) = (cluster.AddNode(), cluster.AddNode());
        cluster.Run(() => second.JoinAsync(node));
        Assert.That(cluster.RunUntil(() => store.Peers.Count == 1, TimeSpan.FromSeconds(61)));

        cluster.Run(() => third.JoinAsync(node));

        Assert.That(cluster.RunUntil(() => store.Peers.Count == 2, TimeSpan.FromSeconds(55)), Is.False);
        Assert.That(cluster.RunUntil(() => store.Peers.Count == 2, TimeSpan.FromSeconds(10)));
    }

    [Test]
    public void A_broadcast_of_a_single_node_ends_with_NobodyThere()
    {
        using var cluster = VirtualCluster.Start(1, seed: 1);

        Assert.That(cluster.Run(() => cluster.Nodes[0].Cluster.BroadcastAsync("hello"u8.ToArray())) is BroadcastOutcome.NobodyThere);
    }

    [Test]
    public void Transport_statistics_are_constructed_and_deconstructed_by_position()
    {
        var counts = new TransportStatistics(1, 2, 3, 4, 5, 6, ConnectionsRefused: 7, AcceptErrors: 8);
        var (received, dropped, receiveErrors, sent, sendErrors, accepted, refused, acceptErrors) = counts;

        Assert.That((received, dropped, receiveErrors, sent, sendErrors, accepted, refused, acceptErrors), Is.EqualTo((1L, 2L, 3L, 4L, 5L, 6L, 7L, 8L)));
        Assert.That(counts, Is.EqualTo(new TransportStatistics
        {
            PacketsReceived = 1,
            PacketsDropped = 2,
            ReceiveErrors = 3,
            PacketsSent = 4,
            SendErrors = 5,
            ConnectionsAccepted = 6,
            ConnectionsRefused = 7,
            AcceptErrors = 8,
        }));
    }

    [Test]
    public void A_virtual_network_delivers_packets_unless_it_is_divided()
    {
        using var simulator = new Simulator(seed: 1);
        var network = new VirtualNetwork(simulator);
        VirtualNetworkStatistics counts = network.Statistics;
        (VirtualTransport sender, VirtualTransport receiver) = (network.CreateTransport(), network.CreateTransport());
        simulator.RunUntilComplete(async () =>
        {
            await sender.StartAsync(CancellationToken.None);
            await receiver.StartAsync(CancellationToken.None);
        });

        using (network.Divide([sender]))
        {
            sender.TrySendPacket("lost"u8, new NodeAddress("", receiver.EndPoint));
        }

        sender.TrySendPacket("hello"u8, new NodeAddress("", receiver.EndPoint));
        Assert.That(counts.PacketsDelivered, Is.Zero, "the default latency is 0.5 ms");
        simulator.Advance(TimeSpan.FromMilliseconds(1));

        Assert.That((counts.PacketsSent, counts.PacketsLost, counts.PacketsDelivered), Is.EqualTo((2L, 1L, 1L)));
        Assert.That(receiver.Packets.TryRead(out Packet packet) ? packet.Payload.ToArray() : null, Is.EqualTo("hello"u8.ToArray()));
    }

    [Test]
    public void The_network_and_the_transports_of_a_virtual_cluster_keep_their_types()
    {
        using var cluster = VirtualCluster.Start(3, seed: 1);
        VirtualNetwork network = cluster.Network;
        VirtualTransport first = cluster.Nodes[0].Transport;
        VirtualTransport again = cluster.Nodes[0].Transport;
        List<VirtualTransport> side = [first];
        Assert.That(again, Is.SameAs(first));

        Func<Partition>[] divisions = [() => cluster.Network.Divide(side), () => network.Divide(cluster.Nodes.Take(1).Select(node => node.Transport))];
        foreach (Func<Partition> divide in divisions)
        {
            Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(5)));
            divide();
            Assert.That(cluster.RunUntil(() => !cluster.Nodes[1].Sees(cluster.Nodes[0]), TimeSpan.FromMinutes(1)));
            network.Heal();
        }

        first.Stall();
        Assert.That(cluster.Nodes[0].Transport.IsStalled);
    }

    private sealed class CountingSeeds : ISeedProvider
    {
        public int Calls { get; private set; }

        public ValueTask<IReadOnlyList<string>> GetSeedsAsync(CancellationToken cancellationToken)
        {
            Calls++;
            throw new IOException("No seeds are known yet.");
        }
    }

    private sealed class MemoryStore : IPeerStore
    {
        public IReadOnlyList<RememberedPeer> Peers { get; private set; } = [];

        public ValueTask<IReadOnlyList<RememberedPeer>> LoadAsync(CancellationToken cancellationToken) => ValueTask.FromResult(Peers);

        public ValueTask SaveAsync(IReadOnlyList<RememberedPeer> peers, CancellationToken cancellationToken)
        {
            Peers = peers;
            return ValueTask.CompletedTask;
        }
    }
}
