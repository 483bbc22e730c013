using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using Gossip.UserMessages.Direct;
using Gossip.Wire;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.UserMessages.Direct;

/// <summary>Without a key: when a reliable message needs an acknowledgement, and when the end of its connection must do.</summary>
public sealed class AcknowledgementTests
{
    private static readonly byte[] s_long = Noise(20_000);

    [Test]
    public void A_member_that_acknowledges_is_never_asked()
    {
        using VirtualCluster cluster = Quiet();

        Assert.That(ConnectionsOfFive(cluster, cluster.Nodes[1].Cluster.LocalMember), Is.EqualTo(5));
    }

    [Test]
    public void The_first_message_to_a_member_takes_as_long_as_a_later_one()
    {
        using VirtualCluster cluster = Quiet();
        TimeSpan began = cluster.Elapsed;
        Send(cluster, cluster.Nodes[1].Cluster.LocalMember);
        TimeSpan first = cluster.Elapsed - began;

        Send(cluster, cluster.Nodes[1].Cluster.LocalMember);

        Assert.That(cluster.Elapsed - began, Is.EqualTo(2 * first));
    }

    [Test]
    public void A_member_without_receipts_is_asked_after_the_first_message_of_each_run()
    {
        using VirtualCluster cluster = Quiet();
        Member member = cluster.Nodes[1].Cluster.LocalMember;
        InMemoryTransport transport = TakeAddress(cluster, cluster.Nodes[1]);
        PlayedReceiver earlier = new PlayedReceiver(cluster, PlayedProgram.EarlierGossip).Listen(transport);
        Assert.That(ConnectionsOfFive(cluster, member), Is.EqualTo(5 + 1));
        Assert.That(earlier.Requests.Take(2), Is.EqualTo(new[] { MessageType.User, MessageType.Ping }));
        cluster.Advance(10.Seconds());
        Assert.That(ConnectionsOfFive(cluster, member), Is.EqualTo(5));

        cluster.Run(() => transport.DisposeAsync().AsTask());
        Replace(cluster, Rejoin(cluster, cluster.Restart(cluster.Nodes[1])), PlayedProgram.EarlierGossip);

        Assert.That(ConnectionsOfFive(cluster, member), Is.EqualTo(5 + 1));
    }

    [Test]
    public void The_receipts_of_a_burst_do_not_make_single_messages_need_one()
    {
        using VirtualCluster cluster = Quiet();
        Member member = cluster.Nodes[1].Cluster.LocalMember;
        PlayedReceiver earlier = Replace(cluster, cluster.Nodes[1], PlayedProgram.EarlierGossip);
        cluster.Run(() => Task.WhenAll(Enumerable.Range(0, 60).Select(_ => SendAsync(cluster, member))));
        int receipts = earlier.Receipts;

        Assert.DoesNotThrow(() => ConnectionsOfFive(cluster, member));
        Assert.That(earlier.Receipts, Is.EqualTo(receipts).And.Positive);
    }

    [Test]
    public void An_orderly_end_is_no_success_for_a_member_that_says_it_acknowledges([Values] bool hasName)
    {
        using VirtualCluster cluster = Quiet();
        Member member = cluster.Nodes[1].Cluster.LocalMember;
        Replace(cluster, cluster.Nodes[1], PlayedProgram.GossipBehindProxy);

        for (int message = 0; message < 3; message++)
        {
            var failure = Assert.Throws<DeliveryFailedException>(() => Send(cluster, AddressOf(member, hasName)));
            Assert.That(failure!.Message, Does.EndWith("ended without an acknowledgement."));
        }
    }

    [Test]
    public void A_call_throws_if_its_member_restarts_on_another_port_before_the_end([Values] bool hasName)
    {
        using VirtualCluster cluster = Quiet();
        Member member = cluster.Nodes[1].Cluster.LocalMember;
        new PlayedReceiver(cluster, program: null) { Takes = 8.Seconds() }.Listen(TakeAddress(cluster, cluster.Nodes[1]));
        Task call = SendAsync(cluster, AddressOf(member, hasName));

        VirtualNode moved = cluster.AddNode(member.Name);
        cluster.Run(() => moved.JoinAsync(cluster.Nodes[0]));
        Assert.That(cluster.RunUntil(() => cluster.Nodes[0].Cluster.Members.Any(listed => listed.EndPoint.Equals(moved.EndPoint)), Enough));
        Assert.That(call.IsCompleted, Is.False);
        Assert.That(cluster.RunUntil(() => call.IsCompleted, Enough));

        Assert.That(call.Exception?.InnerException, Is.TypeOf<DeliveryFailedException>().With.Message.Contains("a ping failed"));
    }

    [Test]
    public void An_orderly_end_after_a_receipt_is_no_success_for_a_stranger()
    {
        using VirtualCluster cluster = Joined(1);
        InMemoryTransport transport = cluster.Network.CreateTransport();
        new PlayedReceiver(cluster, program: null) { EndsAfterOffer = true }.Listen(transport);
        byte[] takesAllSlots = new byte[ConcurrencyLimit.Least * ConnectionLimiter.BytesPerSlot];
        var stranger = new NodeAddress("", transport.EndPoint);

        Cluster sender = cluster.Nodes[0].Cluster;
        Task[] calls = [.. Enumerable.Range(0, 3).Select(_ => sender.SendAsync(stranger, takesAllSlots, Delivery.Reliable))];
        Assert.That(cluster.RunUntil(() => calls.All(call => call.IsCompleted), Enough));

        Assert.That(calls.Select(call => call.IsCompletedSuccessfully), Is.EqualTo([true, false, true]));
    }

    [Test]
    public void A_cancelled_call_does_not_end_the_question_for_the_others()
    {
        using VirtualCluster cluster = Quiet();
        Member member = cluster.Nodes[1].Cluster.LocalMember;
        PlayedReceiver earlier = Replace(cluster, cluster.Nodes[1], PlayedProgram.EarlierGossip);
        using var cancellation = new CancellationTokenSource();
        Task first = SendAsync(cluster, member, cancellation.Token);
        Task second = SendAsync(cluster, member);
        Assert.That(cluster.RunUntil(() => earlier.Requests.Contains(MessageType.Ping), Enough));

        cancellation.Cancel();
        cluster.Advance(1.Seconds());

        Assert.That((first.Status, second.Status), Is.EqualTo((TaskStatus.Canceled, TaskStatus.RanToCompletion)));
    }

    [Test]
    public void A_member_that_has_not_answered_gets_the_next_message()
    {
        using VirtualCluster cluster = Quiet();
        cluster.Nodes[1].Pause();
        Assert.Throws<DeliveryFailedException>(() => Send(cluster, cluster.Nodes[1].Cluster.LocalMember));
        cluster.Nodes[1].Resume();

        Assert.DoesNotThrow(() => Send(cluster, cluster.Nodes[1].Cluster.LocalMember));
    }

    [Test]
    public void An_orderly_end_is_no_success_for_a_member_that_has_left([Values] bool hasAcknowledged)
    {
        using VirtualCluster cluster = Quiet();
        Member member = cluster.Nodes[1].Cluster.LocalMember;
        if (hasAcknowledged)
        {
            Send(cluster, member);
        }

        cluster.Nodes[1].Leave();
        Assert.That(cluster.RunUntil(() => cluster.Nodes[0].StateOf(cluster.Nodes[1]) == MemberState.Left, Enough));
        new PlayedReceiver(cluster, program: null).Listen(cluster.Network.CreateTransport(member.EndPoint));

        Assert.Throws<DeliveryFailedException>(() => Send(cluster, member));
    }

    [Test]
    public void Another_node_refuses_the_message_for_a_member_but_not_for_its_address()
    {
        using VirtualCluster cluster = Quiet();
        Member member = cluster.Nodes[1].Cluster.LocalMember;
        Send(cluster, member);
        cluster.Nodes[1].Crash(CrashKind.ProcessLost);
        List<UserMessage> received = cluster.Read(cluster.AddNode("other", endPoint: member.EndPoint));

        var failure = Assert.Throws<DeliveryFailedException>(() => Send(cluster, member));
        Assert.That(failure!.Message, Does.Contain("for another node than 'other'"));
        Assert.That(received, Is.Empty);

        Send(cluster, new NodeAddress("", member.EndPoint));
        Send(cluster, new NodeAddress("no member", member.EndPoint));
        Assert.That(received, Has.Count.EqualTo(2));
    }

    [Test]
    public void After_a_rollback_the_end_of_a_connection_counts_once_the_new_run_is_listed()
    {
        using VirtualCluster cluster = Quiet();
        Member member = cluster.Nodes[1].Cluster.LocalMember;
        EndAfterSayingThatItAcknowledges(cluster);

        // The run that is listed now answers as an earlier version does.
        Replace(cluster, Rejoin(cluster, cluster.Restart(cluster.Nodes[1])), PlayedProgram.EarlierGossip);

        Assert.DoesNotThrow(() => Send(cluster, member));
    }

    [Test]
    public void After_a_rollback_that_is_not_listed_only_the_first_call_throws()
    {
        using VirtualCluster cluster = Quiet();
        Member member = cluster.Nodes[1].Cluster.LocalMember;
        EndAfterSayingThatItAcknowledges(cluster);
        new PlayedReceiver(cluster, PlayedProgram.EarlierGossip).Listen(cluster.Network.CreateTransport(member.EndPoint));

        Assert.Throws<DeliveryFailedException>(() => Send(cluster, member));
        Assert.DoesNotThrow(() => Send(cluster, member));
    }

    [TestCase(PlayedProgram.Memberlist, 9)]
    [TestCase(PlayedProgram.EarlierGossip, 12)]
    public void An_orderly_end_is_success_unless_it_can_be_the_timeout_of_memberlist(PlayedProgram program, int seconds)
    {
        using VirtualCluster cluster = Joined(1);

        Assert.DoesNotThrow(() => SendSlowly(cluster, program, seconds.Seconds()));
    }

    [TestCase(PlayedProgram.Memberlist)]
    [TestCase(null)]
    public void An_end_after_the_stream_timeout_names_both_settings(PlayedProgram? program)
    {
        using VirtualCluster cluster = Joined(1);

        var failure = Assert.Throws<DeliveryFailedException>(() => SendSlowly(cluster, program, 10.Seconds()));

        Assert.That(failure!.Message, Does.Contain("StreamTimeout is 10 s").And.Contain("TCPTimeout"));
    }

    /// <summary>Two members that open no connection by themselves.</summary>
    private static VirtualCluster Quiet()
    {
        VirtualCluster cluster = Joined(2, options => options with
        {
            PushPullInterval = TimeSpan.Zero,
            ProbeInterval = TimeSpan.Zero,
            Rules = options.Rules with { DetectCrashes = false },
        });
        cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(20.Milliseconds()) };
        return cluster;
    }

    private static VirtualNode Rejoin(VirtualCluster cluster, VirtualNode again)
    {
        cluster.Run(() => again.JoinAsync(cluster.Nodes[0]));
        cluster.Advance(10.Seconds());
        Assert.That(cluster.Nodes[0].Cluster.Members.Select(member => member.RunId), Does.Contain(again.Cluster.LocalMember.RunId));
        return again;
    }

    /// <summary>Ends a node that the sender goes on listing.</summary>
    private static InMemoryTransport TakeAddress(VirtualCluster cluster, VirtualNode node)
    {
        node.Crash(CrashKind.ProcessLost);
        return cluster.Network.CreateTransport(node.EndPoint);
    }

    private static PlayedReceiver Replace(VirtualCluster cluster, VirtualNode node, PlayedProgram program) =>
        new PlayedReceiver(cluster, program).Listen(TakeAddress(cluster, node));

    private static void EndAfterSayingThatItAcknowledges(VirtualCluster cluster)
    {
        Member member = cluster.Nodes[1].Cluster.LocalMember;
        InMemoryTransport transport = TakeAddress(cluster, cluster.Nodes[1]);
        new PlayedReceiver(cluster, PlayedProgram.GossipBehindProxy).Listen(transport);
        Assert.Throws<DeliveryFailedException>(() => Send(cluster, member));
        cluster.Run(() => transport.DisposeAsync().AsTask());
    }

    private static NodeAddress AddressOf(Member member, bool hasName) => new(hasName ? member.Name : "", member.EndPoint);

    private static long ConnectionsOfFive(VirtualCluster cluster, NodeAddress to)
    {
        long before = cluster.Network.Statistics.Connections;
        for (int message = 0; message < 5; message++)
        {
            Send(cluster, to);
        }

        return cluster.Network.Statistics.Connections - before;
    }

    private static void Send(VirtualCluster cluster, NodeAddress to) => cluster.Send(cluster.Nodes[0], to, s_long, Delivery.Reliable);

    private static Task SendAsync(VirtualCluster cluster, NodeAddress to, CancellationToken cancellationToken = default) =>
        cluster.Nodes[0].Cluster.SendAsync(to, s_long, Delivery.Reliable, cancellationToken);

    private static void SendSlowly(VirtualCluster cluster, PlayedProgram? program, TimeSpan takes)
    {
        InMemoryTransport slow = cluster.Network.CreateTransport();
        new PlayedReceiver(cluster, program) { Takes = takes }.Listen(slow);
        cluster.Send(cluster.Nodes[0], new NodeAddress("", slow.EndPoint), Noise(500_000), Delivery.Reliable);
    }
}
