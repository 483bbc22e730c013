using System.Buffers;
using Gossip.Links;
using Gossip.Security;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using Gossip.Wire;

namespace Gossip.SimulationTests.Clusters;

/// <summary>Two members share one lasting connection for everything that they need one for.</summary>
public sealed class LinkTests
{
    /// <summary>Without push/pulls and healing, every connection that is counted belongs to the test.</summary>
    private static GossipOptions Quiet => GossipOptions.Lan() with { PushPullInterval = TimeSpan.Zero, HealInterval = TimeSpan.Zero };

    private static GossipOptions Unwatched => Quiet with { Limits = new() { RestartTime = Timeout.InfiniteTimeSpan } };

    [Test]
    [Category("Medium")]
    public void Members_that_dial_each_other_keep_one_link()
    {
        for (int seed = 1; seed <= 100; seed++)
        {
            using VirtualCluster cluster = Agreeing(Unwatched, seed);
            cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Uniform(TimeSpan.Zero, TimeSpan.FromMilliseconds(20)) };
            List<Link> ofFirst = Keep(cluster, 0, 1), ofSecond = Keep(cluster, 1, 0);
            cluster.Advance(2.Seconds());

            Assert.That(new[] { ofFirst.Count, ofSecond.Count }, Has.All.EqualTo(1), $"seed {seed}");
            Assert.That(ofFirst[0].IsOpen && ofSecond[0].IsOpen, $"seed {seed}");
        }
    }

    [Test]
    public void A_link_is_closed_gracefully_when_neither_side_needs_it([Values] bool together)
    {
        using VirtualCluster cluster = Agreeing(Unwatched);
        using CancellationTokenSource first = new(), second = new();
        List<Link> ofFirst = Keep(cluster, 0, 1, first.Token), ofSecond = Keep(cluster, 1, 0, second.Token);
        cluster.Advance(1.Seconds());
        Link[] ends = [ofFirst.Single(), ofSecond.Single()];

        first.Cancel();
        cluster.Advance(together ? TimeSpan.Zero : 60.Seconds());
        Assert.That(ends.Select(link => link.IsOpen), Has.All.True);
        second.Cancel();
        cluster.Advance(1.Seconds());

        Assert.That(ends.Select(link => link.IsOpen || link.HasBroken), Has.All.False);
    }

    [Test]
    public void A_watch_and_another_use_share_a_link_that_sends_nothing_at_rest()
    {
        using VirtualCluster cluster = Agreeing(Quiet);
        long connections = cluster.Network.Statistics.Connections;
        List<Link> links = Keep(cluster, 0, 1);
        cluster.Advance(1.Seconds());
        (long, long) before = (connections, cluster.Network.Statistics.StreamBytesSent);

        cluster.Advance(600.Seconds());

        Assert.That(links.Single().IsOpen);
        Assert.That((cluster.Network.Statistics.Connections, cluster.Network.Statistics.StreamBytesSent), Is.EqualTo(before));
    }

    [Test]
    public void A_member_that_refuses_connections_is_linked_when_it_dials([Values(0, 1)] int closed)
    {
        using VirtualCluster cluster = Agreeing(Unwatched);
        cluster.Network.SetLink(cluster.Nodes[1 - closed].Transport, cluster.Nodes[closed].Transport, new LinkConditions { RefusesConnections = true });
        List<Link> links = Keep(cluster, 1 - closed, closed);
        cluster.Advance(30.Seconds());
        Assert.That(links, Is.Empty);

        Keep(cluster, closed, 1 - closed);
        cluster.Advance(TimeSpan.FromMilliseconds(10));

        Assert.That(links.Single().IsOpen);
    }

    [Test]
    public void A_member_of_another_implementation_is_asked_once()
    {
        using VirtualCluster cluster = Agreeing(Quiet with { ProbeInterval = TimeSpan.Zero });
        InMemoryTransport peer = cluster.Network.CreateTransport();
        Member own = cluster.Nodes[0].Cluster.LocalMember;
        ArrayBufferWriter<byte> alive = new(), ack = new();
        cluster.Run(async () => await peer.StartAsync(CancellationToken.None));
        AliveMessage.Write(alive, 1, "go", peer.EndPoint.Address.GetAddressBytes(), (ushort)peer.EndPoint.Port, [], own.Versions);
        peer.TrySendPacket(alive.WrittenSpan, own.Address);
        bool isForeign = false;
        var use = new LinkUse(_ => throw new AssertionException("There is a link."), () => isForeign = true, 1.Seconds(), 5.Seconds());
        _ = cluster.Simulator.Start(() => cluster.Nodes[0].Cluster.KeepLinkAsync("go", use, CancellationToken.None));

        cluster.Run(async () =>
        {
            await using Stream stream = (await peer.Connections.ReadAsync()).Stream;
            byte[] request = new byte[1000];
            int length = await stream.ReadAsync(request);
            AckMessage.Write(ack, PingMessage.TryRead(request.AsMemory(1..length), out PingMessage ping) ? ping.SequenceNumber : 0);
            await stream.WriteAsync(ack.WrittenMemory);
        });
        long before = cluster.Network.Statistics.Connections;
        cluster.Advance(TimeSpan.FromHours(2));

        Assert.That((isForeign, cluster.Network.Statistics.Connections), Is.EqualTo((true, before)));
    }

    [Test]
    public void A_link_that_breaks_is_opened_again()
    {
        using VirtualCluster cluster = Agreeing(Unwatched);
        List<Link> ofFirst = Keep(cluster, 0, 1), ofSecond = Keep(cluster, 1, 0);
        cluster.Advance(1.Seconds());

        ofSecond[0].Abort();
        cluster.Advance(1.Seconds());

        Assert.That(ofFirst.Select(link => (link.HasBroken, link.IsOpen)), Is.EqualTo(new[] { (true, false), (false, true) }));
    }

    [Test]
    public void A_request_without_its_secret_does_not_replace_a_link()
    {
        // A recording of a request is as good as this one, and its greeting fits only the secret of an earlier answer.
        using VirtualCluster cluster = Agreeing(Unwatched with { Keyring = new Keyring(new byte[32]), VerifyIncoming = false });
        List<Link> links = Keep(cluster, 0, 1);
        cluster.Advance(1.Seconds());
        (VirtualNode from, VirtualNode to) = (cluster.Nodes[1], cluster.Nodes[0]);
        var ping = new ArrayBufferWriter<byte>();
        PingMessage.Write(ping, 1, to.Name, from.EndPoint.Address.GetAddressBytes(), (ushort)from.EndPoint.Port, from.Name, linkSecret: new byte[32]);

        cluster.Run(async () =>
        {
            Stream stream = await from.Transport.ConnectAsync(new NodeAddress("", to.EndPoint), CancellationToken.None);
            await stream.WriteAsync(ping.WrittenMemory);
            Assert.That(await stream.ReadAsync(new byte[1000]), Is.Positive);
            await using var frames = new FrameStream(stream, LinkCipher.Derive(new byte[64], StreamRole.Dialler, null));
            await frames.WriteAsync(new Frame(FrameKind.Greeting, new byte[16]), CancellationToken.None);
            Assert.That(await frames.ReadAsync(CancellationToken.None), Is.Null);
        });

        Assert.That(links.Single().IsOpen);
    }

    [Test]
    public void Only_a_request_with_the_address_of_its_member_is_answered_with_a_secret([Values(0, 1)] int portsAway)
    {
        using VirtualCluster cluster = Agreeing(Unwatched);
        (VirtualNode from, VirtualNode to) = (cluster.Nodes[1], cluster.Nodes[0]);
        var ping = new ArrayBufferWriter<byte>();
        ushort port = (ushort)(from.EndPoint.Port + portsAway);
        PingMessage.Write(ping, 1, to.Name, from.EndPoint.Address.GetAddressBytes(), port, from.Name, linkSecret: [0]);

        byte[] answer = cluster.Run(async () =>
        {
            await using Stream stream = await from.Transport.ConnectAsync(new NodeAddress("", to.EndPoint), CancellationToken.None);
            await stream.WriteAsync(ping.WrittenMemory);
            byte[] bytes = new byte[1000];
            return bytes[..await stream.ReadAsync(bytes)];
        });

        Assert.That(AckMessage.TryRead(answer.AsMemory(1), out AckMessage ack));
        Assert.That(ack.Payload.IsEmpty, Is.EqualTo(portsAway > 0));
    }

    [Test]
    public void A_frame_that_makes_no_sense_ends_only_its_link([Values(6, 8)] byte kind)
    {
        using VirtualCluster cluster = Agreeing(Quiet);
        List<Link> links = Keep(cluster, 0, 1);
        cluster.Advance(1.Seconds());

        links[0].Send(new Frame((FrameKind)kind, new byte[1]));
        cluster.Advance(10.Seconds());

        Assert.That(links.Select(link => link.IsOpen), Is.EqualTo(new[] { false, true }));
        Assert.That(cluster.Nodes.SelectMany(node => node.Events), Has.None.InstanceOf<MemberFailed>());
    }

    [Test]
    public void Short_reliable_messages_to_a_linked_member_open_no_connection([Values] bool encrypted)
    {
        using VirtualCluster cluster = Agreeing(Quiet with { Keyring = encrypted ? new Keyring(new byte[32]) : null });
        List<int> lengths = Receive(cluster, cluster.Nodes[1]);
        long before = cluster.Network.Statistics.Connections;

        cluster.Run(() => Task.WhenAll(SendAsync(cluster, 1), SendAsync(cluster, 16_384)));
        Assert.That(cluster.Network.Statistics.Connections, Is.EqualTo(before));
        cluster.Run(() => SendAsync(cluster, 16_385));

        Assert.That(cluster.Network.Statistics.Connections, Is.EqualTo(before + 1));
        Assert.That(lengths, Is.EqualTo(new[] { 1, 16_384, 16_385 }));
    }

    [Test]
    public void A_message_to_a_paused_member_arrives_once([Values] bool encrypted)
    {
        using VirtualCluster cluster = Agreeing(Quiet with { Keyring = encrypted ? new Keyring(new byte[32]) : null });
        List<int> lengths = Receive(cluster, cluster.Nodes[1]);

        cluster.Nodes[1].Pause();
        Task sending = cluster.Simulator.Start(() => SendAsync(cluster, 7));
        cluster.Advance(2.Seconds());
        cluster.Nodes[1].Resume();
        cluster.Advance(2.Seconds());

        Assert.That(sending.Status, Is.EqualTo(TaskStatus.RanToCompletion));
        Assert.That(lengths, Is.EqualTo(new[] { 7 }));
    }

    [Test]
    public void A_message_reaches_a_member_whose_machine_has_forgotten_the_link([Values] bool encrypted)
    {
        using VirtualCluster cluster = Agreeing(Quiet with { Keyring = encrypted ? new Keyring(new byte[32]) : null });
        cluster.Nodes[1].Crash(CrashKind.MachineLost);
        List<int> lengths = Receive(cluster, cluster.Restart(cluster.Nodes[1]));

        cluster.Run(() => SendAsync(cluster, 7));

        Assert.That(lengths, Is.EqualTo(new[] { 7 }));
    }

    [Test]
    public void A_message_for_a_full_inbox_waits_for_room()
    {
        using VirtualCluster cluster = Agreeing(Quiet with { Limits = new() { InboxDepth = 1 } });
        cluster.Run(() => SendAsync(cluster, 1));
        Task sending = cluster.Simulator.Start(() => SendAsync(cluster, 2));
        cluster.Advance(2.Seconds());
        Assert.That(sending.IsCompleted, Is.False);

        List<int> lengths = Receive(cluster, cluster.Nodes[1]);
        cluster.Run(() => sending);

        Assert.That(lengths, Is.EqualTo(new[] { 1, 2 }));
    }

    [Test]
    public void A_message_without_a_receipt_fails_and_is_not_sent_again()
    {
        using VirtualCluster cluster = Agreeing(Quiet);
        cluster.Run(() => SendAsync(cluster, 1));
        List<int> first = Receive(cluster, cluster.Nodes[1]);
        cluster.Network.SetLink(cluster.Nodes[1].Transport, cluster.Nodes[0].Transport, new LinkConditions { StreamLoss = 1 });
        Task<Task> sending = cluster.Simulator.Start(() => Task.WhenAny(SendAsync(cluster, 2)));
        cluster.Advance(TimeSpan.FromMilliseconds(10));

        cluster.Nodes[1].Crash();
        VirtualNode restarted = cluster.Restart(cluster.Nodes[1]);
        cluster.Network.SetLink(restarted.Transport, cluster.Nodes[0].Transport, null);
        List<int> second = Receive(cluster, restarted);

        Assert.That(cluster.Run(() => sending).Exception?.InnerException, Is.InstanceOf<DeliveryFailedException>());
        Assert.That(first.Concat(second), Is.EqualTo(new[] { 1, 2 }));
    }

    [Test]
    public void A_message_whose_receipt_is_late_is_reported_as_delivered()
    {
        using VirtualCluster cluster = Agreeing(Quiet with { SuspicionMultiplier = 100 });
        List<int> lengths = Receive(cluster, cluster.Nodes[1]);
        cluster.Run(() => SendAsync(cluster, 1));
        cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(2.Seconds()) };

        cluster.Run(() => SendAsync(cluster, 2));

        Assert.That(lengths, Is.EqualTo(new[] { 1, 2 }));
    }

    [Test]
    public void A_silent_link_ends_when_it_gets_a_new_use()
    {
        using VirtualCluster cluster = Agreeing(Quiet with { SuspicionMultiplier = 100 });
        cluster.Nodes[1].Pause();

        List<Link> links = Keep(cluster, 0, 1);
        cluster.Advance(Quiet.StreamTimeout + 1.Seconds());

        Assert.That(links.Single().IsOpen, Is.False);
    }

    [Test]
    public void A_silent_link_renews_its_keys_after_one_is_removed()
    {
        byte[] former = Keyring.GenerateKey();
        var keys = new Keyring(new byte[32], former);
        using VirtualCluster cluster = Agreeing(Quiet with { Keyring = keys });
        List<Link> links = Keep(cluster, 0, 1);

        keys.Remove(former);
        cluster.Advance(4.Seconds());

        Assert.That(links.Select(link => (link.HasBroken, link.IsOpen, link.IsOutdated)), Is.EqualTo(new[] { (false, true, false) }));
    }

    private static Task SendAsync(VirtualCluster cluster, int length) =>
        cluster.Nodes[0].Cluster.SendAsync(new NodeAddress(cluster.Nodes[1].Name, cluster.Nodes[1].EndPoint), new byte[length], Delivery.Reliable);

    private static List<int> Receive(VirtualCluster cluster, VirtualNode node)
    {
        List<int> lengths = [];
        _ = cluster.Simulator.Start(async () =>
        {
            await foreach (UserMessage message in node.Cluster.ReceiveAsync())
            {
                lengths.Add(message.Payload.Length);
            }
        });
        return lengths;
    }

    /// <summary>Makes one node need a link with another, and collects the links that it gets.</summary>
    private static List<Link> Keep(VirtualCluster cluster, int from, int to, CancellationToken cancellationToken = default)
    {
        List<Link> links = [];
        var use = new LinkUse(UseAsync, Assert.Fail, TimeSpan.FromSeconds(0.1), 5.Seconds());
        _ = cluster.Simulator.Start(() => cluster.Nodes[from].Cluster.KeepLinkAsync(cluster.Nodes[to].Name, use, cancellationToken));
        return links;

        Task UseAsync(MemberLink link)
        {
            links.Add(link);
            return link.WaitForEndAsync(cancellationToken);
        }
    }

    private static VirtualCluster Agreeing(GossipOptions options, int seed = 1)
    {
        VirtualCluster cluster = VirtualCluster.Start(2, seed, options);
        Assert.That(cluster.RunUntil(cluster.AllAgree, 60.Seconds()), $"seed {seed}");
        cluster.Advance(5.Seconds());
        return cluster;
    }
}
