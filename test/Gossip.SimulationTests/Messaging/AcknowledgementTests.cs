using System.Buffers;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using Gossip.Transports;
using Gossip.Wire;
using static Gossip.SimulationTests.Messaging.MessagingFixture;

namespace Gossip.SimulationTests.Messaging;

/// <summary>Without a key: when a reliable message needs an acknowledgement, and when the end of its connection must do.</summary>
public sealed class AcknowledgementTests
{
    private static readonly byte[] s_long = Noise(20_000);

    public enum Program
    {
        Memberlist,
        EarlierGossip,
    }

    [Test]
    public void A_member_is_asked_once_for_each_run()
    {
        using VirtualCluster cluster = Quiet();
        Assert.That(ConnectionsOfFive(cluster, cluster.Nodes[1]), Is.EqualTo(5 + 1));
        cluster.Advance(10.Minutes());
        Assert.That(ConnectionsOfFive(cluster, cluster.Nodes[1]), Is.EqualTo(5));

        VirtualNode again = Restart(cluster);

        Assert.That(ConnectionsOfFive(cluster, again), Is.EqualTo(5 + 1));
    }

    [Test]
    public void A_cancelled_call_does_not_end_the_question_for_the_others()
    {
        using VirtualCluster cluster = Quiet();
        using var cancellation = new CancellationTokenSource();
        Task first = SendAsync(cluster, cluster.Nodes[1].Cluster.LocalMember, cancellation.Token);
        Task second = SendAsync(cluster, cluster.Nodes[1].Cluster.LocalMember);
        cluster.Advance(1.Milliseconds());

        cancellation.Cancel();
        cluster.Advance(1.Seconds());

        Assert.That((first.Status, second.Status), Is.EqualTo((TaskStatus.Canceled, TaskStatus.RanToCompletion)));
    }

    [Test]
    public void A_member_that_has_not_answered_is_asked_again()
    {
        using VirtualCluster cluster = Quiet();
        cluster.Nodes[1].Pause();
        Assert.Throws<DeliveryFailedException>(() => Send(cluster, cluster.Nodes[1].Cluster.LocalMember));
        cluster.Nodes[1].Resume();

        Assert.DoesNotThrow(() => Send(cluster, cluster.Nodes[1].Cluster.LocalMember));
    }

    [Test]
    public void An_orderly_end_is_no_success_for_a_member_that_has_left([Values] bool wasAsked)
    {
        using VirtualCluster cluster = Quiet();
        Member member = cluster.Nodes[1].Cluster.LocalMember;
        if (wasAsked)
        {
            Send(cluster, member);
        }

        cluster.Nodes[1].Leave();
        Assert.That(cluster.RunUntil(() => cluster.Nodes[0].StateOf(cluster.Nodes[1]) == MemberState.Left, Enough));
        Listen(cluster, cluster.Network.CreateTransport(member.EndPoint), answersPingsAs: null, TimeSpan.Zero);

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
        Send(cluster, cluster.Nodes[1].Cluster.LocalMember);
        VirtualNode again = Restart(cluster);
        Member member = again.Cluster.LocalMember;

        // The run that is listed now answers as an earlier version does.
        again.Crash(CrashKind.ProcessLost);
        Listen(cluster, cluster.Network.CreateTransport(member.EndPoint), Program.EarlierGossip, TimeSpan.Zero);

        Assert.DoesNotThrow(() => Send(cluster, member));
    }

    [Test]
    public void After_a_rollback_that_is_not_listed_only_the_first_call_throws()
    {
        using VirtualCluster cluster = Quiet();
        Member member = cluster.Nodes[1].Cluster.LocalMember;
        Send(cluster, member);
        cluster.Nodes[1].Crash(CrashKind.ProcessLost);
        Listen(cluster, cluster.Network.CreateTransport(member.EndPoint), Program.EarlierGossip, TimeSpan.Zero);

        Assert.Throws<DeliveryFailedException>(() => Send(cluster, member));
        Assert.DoesNotThrow(() => Send(cluster, member));
    }

    [TestCase(Program.Memberlist, 9)]
    [TestCase(Program.EarlierGossip, 12)]
    public void An_orderly_end_is_success_unless_it_can_be_the_timeout_of_memberlist(Program program, int seconds)
    {
        using VirtualCluster cluster = Joined(1);

        Assert.DoesNotThrow(() => SendSlowly(cluster, program, seconds.Seconds()));
    }

    [TestCase(Program.Memberlist)]
    [TestCase(null)]
    public void An_end_after_the_stream_timeout_names_both_settings(Program? program)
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

    private static VirtualNode Restart(VirtualCluster cluster)
    {
        cluster.Nodes[1].Crash(CrashKind.ProcessLost);
        VirtualNode again = cluster.Restart(cluster.Nodes[1]);
        cluster.Run(() => again.JoinAsync(cluster.Nodes[0]));
        cluster.Advance(10.Seconds());
        Assert.That(cluster.Nodes[0].Cluster.Members.Select(member => member.RunId), Does.Contain(again.Cluster.LocalMember.RunId));
        return again;
    }

    private static long ConnectionsOfFive(VirtualCluster cluster, VirtualNode to)
    {
        long before = cluster.Network.Statistics.Connections;
        for (int message = 0; message < 5; message++)
        {
            Send(cluster, to.Cluster.LocalMember);
        }

        return cluster.Network.Statistics.Connections - before;
    }

    private static void Send(VirtualCluster cluster, NodeAddress to) => cluster.Send(cluster.Nodes[0], to, s_long, Delivery.Reliable);

    private static Task SendAsync(VirtualCluster cluster, NodeAddress to, CancellationToken cancellationToken = default) =>
        cluster.Nodes[0].Cluster.SendAsync(to, s_long, Delivery.Reliable, cancellationToken);

    private static void SendSlowly(VirtualCluster cluster, Program? program, TimeSpan takes)
    {
        InMemoryTransport slow = cluster.Network.CreateTransport();
        Listen(cluster, slow, program, takes);
        cluster.Send(cluster.Nodes[0], new NodeAddress("", slow.EndPoint), Noise(500_000), Delivery.Reliable);
    }

    /// <summary>Plays a program that gives no receipt. It reads each message, and closes its connection after a time.</summary>
    private static void Listen(VirtualCluster cluster, InMemoryTransport transport, Program? answersPingsAs, TimeSpan takes)
    {
        cluster.Run(() => transport.StartAsync(CancellationToken.None).AsTask());
        cluster.Simulator.Start(async () =>
        {
            await foreach (StreamConnection connection in transport.Connections.ReadAllAsync())
            {
                await using Stream stream = connection.Stream;
                await Task.Delay(takes / 2, cluster.Simulator.Time);
                var incoming = new IncomingBytes(stream, new StreamDeadline(Enough, cluster.Simulator.Time));
                using var reader = new MessageStreamReader(incoming, StreamRole.Listener, LayerSettings.Plain);
                if (await reader.ReadTypeAsync(CancellationToken.None) == MessageType.User)
                {
                    await reader.ReadUserMessageAsync(CancellationToken.None);
                    await Task.Delay(takes / 2, cluster.Simulator.Time);
                }
                else if (answersPingsAs is { } program)
                {
                    var ack = new ArrayBufferWriter<byte>();
                    AckMessage.Write(ack, sequenceNumber: 0, instance: program == Program.EarlierGossip ? 7UL : 0);
                    await stream.WriteAsync(ack.WrittenMemory);
                }
            }
        });
    }
}
