using Gossip.Security;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using Gossip.Wire;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.UserMessages.Direct;

/// <summary>What a node has cached to reach one run of a member is not used for the next.</summary>
public sealed class RestartedReceiverTests
{
    [Test]
    public void The_first_message_to_a_new_run_arrives(
        [Values] bool key, [Values] Delivery delivery, [Values] bool named, [Values(null, CrashKind.MachineLost)] CrashKind? crash)
    {
        using VirtualCluster cluster = Joined(3, key ? Keyed : null);
        VirtualNode sender = cluster.Nodes[0];
        VirtualNode former = cluster.Nodes[2];
        var address = new NodeAddress(named ? former.Name : "", former.EndPoint);
        cluster.Advance(2.Seconds());
        cluster.Send(sender, address, Bytes("before"), delivery);
        cluster.Advance(20.Milliseconds());

        End(former, crash);
        VirtualNode next = cluster.AddNode(former.Name, key ? Keyed : null, former.EndPoint);
        List<UserMessage> received = cluster.Read(next);
        cluster.Simulator.Start(() => next.JoinAsync(cluster.Nodes[1]));
        cluster.Run(async () =>
        {
            await sender.Cluster.WatchAsync().FirstAsync(change => change.Member.RunId == next.Cluster.LocalMember.RunId);
            await sender.Cluster.SendAsync(address, Bytes("after"), delivery);
        });
        cluster.Advance(1.Seconds());

        Assert.That(received.Select(message => message.Text()), Is.EqualTo(["after"]));
    }

    [Test]
    public void The_first_message_arrives_at_a_restarted_member_that_announces_no_run()
    {
        static GossipOptions Earlier(GossipOptions options) => Keyed(options) with { Run = default(NodeRun) };
        using VirtualCluster cluster = Joined(2, Earlier);
        VirtualNode sender = cluster.Nodes[0];
        VirtualNode former = cluster.Nodes[1];
        cluster.Send(sender, former.Cluster.LocalMember, Bytes("before"));

        former.Leave();
        VirtualNode next = cluster.AddNode(former.Name, Earlier, former.EndPoint);
        List<UserMessage> received = cluster.Read(next);
        cluster.Run(() => next.JoinAsync(sender));
        cluster.Advance(1.Seconds());
        cluster.Send(sender, next.Cluster.LocalMember, Bytes("after"));
        cluster.Advance(1.Seconds());

        Assert.That(received.Select(message => message.Text()), Is.EqualTo(["after"]));
    }

    [Test]
    public void A_reply_reaches_a_new_run_that_is_not_listed_yet([Values] Delivery question)
    {
        using VirtualCluster cluster = Joined(2, Keyed);
        VirtualNode server = cluster.Nodes[0];
        VirtualNode former = cluster.Nodes[1];
        cluster.Send(server, former.Cluster.LocalMember, Bytes("before"));
        cluster.Advance(20.Milliseconds());

        former.Crash();
        VirtualNode next = cluster.AddNode(former.Name, Keyed, former.EndPoint);
        List<UserMessage> received = cluster.Read(next);
        cluster.Send(next, server.Cluster.LocalMember, Bytes("question"), question);
        cluster.Advance(2.Milliseconds());
        cluster.Send(server, next.Cluster.LocalMember, Bytes("reply"));
        cluster.Advance(1.Seconds());

        Assert.That(received.Select(message => message.Text()), Is.EqualTo(["reply"]));
    }

    [TestCase(3, 3)]
    [TestCase(300, 256)]
    public void Messages_wait_in_order_for_a_paused_member_and_their_callers_do_not(int sent, int kept)
    {
        using VirtualCluster cluster = Joined(2, Keyed);
        VirtualNode slow = cluster.Nodes[1];
        List<UserMessage> received = cluster.Read(slow);
        string[] texts = [.. Enumerable.Range(0, sent).Select(number => $"{number}")];
        TimeSpan began = cluster.Elapsed;
        long packets = cluster.Network.Statistics.PacketsSent;

        slow.Pause();
        cluster.Run(() => Task.WhenAll(texts.Select(text => cluster.Nodes[0].Cluster.SendAsync(slow.Cluster.LocalMember, Bytes(text)))));
        Assert.That(cluster.Elapsed - began, Is.AtMost(GossipOptions.Lan().ProbeTimeout));
        Assert.That(cluster.Network.Statistics.PacketsSent - packets, Is.LessThan(10));
        cluster.Advance(1100.Milliseconds());
        slow.Resume();
        cluster.Advance(1.Seconds());

        Assert.That(received.Select(message => message.Text()), Is.EqualTo(texts[..kept]));
    }

    [Test]
    public void Messages_that_a_silent_member_never_gets_are_counted([Values] bool staysListed)
    {
        using VirtualCluster cluster = Joined(2, options => Keyed(options) with
        {
            NodeName = $"unanswered-{staysListed}-{options.NodeName}",
            SuspicionMultiplier = staysListed ? 60 : 2,
        });
        VirtualNode sender = cluster.Nodes[0], silent = cluster.Nodes[1];
        using var metrics = MetricRecorder.OfNode(sender.Name);

        silent.Pause();
        cluster.Run(() => sender.Cluster.SendAsync(silent.Cluster.LocalMember, Bytes("lost")));
        cluster.Advance(12.Seconds());

        Assert.That(sender.Sees(silent), Is.EqualTo(staysListed));
        Assert.That(metrics.Sum("gossip.messages.dropped", "unanswered"), Is.EqualTo(1));
    }

    private static GossipOptions Keyed(GossipOptions options) => options with { Keyring = new Keyring(new byte[32]) };

    private static void End(VirtualNode node, CrashKind? crash)
    {
        if (crash is { } kind)
        {
            node.Crash(kind);
        }
        else
        {
            node.Leave();
        }
    }
}
