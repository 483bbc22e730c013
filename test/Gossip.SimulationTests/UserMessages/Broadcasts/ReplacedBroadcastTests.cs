using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.UserMessages.Broadcasts;

/// <summary>A newer broadcast makes an older one needless, at its sender and at the members that pass it on.</summary>
public sealed class ReplacedBroadcastTests
{
    [Test]
    public void A_relay_queues_one_value_of_a_key_and_no_value_comes_after_a_newer_one()
    {
        using VirtualCluster cluster = Relaying(8);
        cluster.Network.Conditions = new LinkConditions { Reordering = 0.5, ReorderingDelay = TimeSpan.FromMilliseconds(400) };
        List<UserMessage>[] received = [.. cluster.Nodes.Skip(1).Select(cluster.Read)];

        for (int value = 10; value < 60; value++)
        {
            _ = cluster.Nodes[0].Cluster.BroadcastAsync(Bytes($"{value}"), key: "price");
            cluster.Advance(TimeSpan.FromMilliseconds(100));
            Assert.That(cluster.Nodes.Select(node => node.Cluster.Broadcasts.Count), Has.All.LessThanOrEqualTo(1));
        }

        cluster.Advance(5.Seconds());
        Assert.That(received.Select(each => each.ConvertAll(message => message.Text())), Has.All.Ordered.And.All.Contain("59"));
    }

    [Test]
    public void The_same_key_of_two_members_replaces_nothing()
    {
        using VirtualCluster cluster = Relaying(3);
        List<UserMessage> received = cluster.Read(cluster.Nodes[2]);

        Task<BroadcastOutcome>[] sent =
            [.. cluster.Nodes.Take(2).Select(node => node.Cluster.BroadcastAsync(Bytes(node.Name), key: "price"))];
        cluster.Advance(5.Seconds());

        Assert.That(sent.Select(outcome => outcome.Result), Has.All.EqualTo(BroadcastOutcome.Sent));
        Assert.That(received.Select(message => message.Text()), Is.EquivalentTo(["node-0", "node-1"]));
    }

    [Test]
    public void The_first_value_after_a_restart_is_not_taken_for_an_old_one()
    {
        using VirtualCluster cluster = Relaying(2);
        List<UserMessage> received = cluster.Read(cluster.Nodes[0]);
        cluster.Run(() => cluster.Nodes[1].Cluster.BroadcastAsync(Bytes("first"), key: "price"));
        cluster.Run(() => cluster.Nodes[1].Cluster.BroadcastAsync(Bytes("second"), key: "price"));
        cluster.Nodes[1].Crash(CrashKind.ProcessLost);
        VirtualNode back = cluster.Restart(cluster.Nodes[1]);
        cluster.Run(() => back.JoinAsync(cluster.Nodes[0]));

        cluster.Run(() => back.Cluster.BroadcastAsync(Bytes("restarted"), key: "price"));

        Assert.That(received.Select(message => message.Text()), Is.EqualTo(["first", "second", "restarted"]));
    }

    [Test]
    public void The_application_decides_which_own_and_relayed_broadcasts_are_replaced()
    {
        using VirtualCluster cluster = Relaying(3);
        BroadcastQueue own = cluster.Nodes[0].Cluster.Broadcasts, relay = cluster.Nodes[1].Cluster.Broadcasts;
        own.Replaces = relay.Replaces = (added, queued) => added[0] == queued[0];
        Task<BroadcastOutcome> a1 = own.Enqueue(Bytes("a1"), key: "first"), b1 = own.Enqueue(Bytes("b1"));

        _ = own.Enqueue(Bytes("a2"));
        Assert.That((a1.Result, b1.IsCompleted, own.Count), Is.EqualTo((BroadcastOutcome.Replaced, false, 2)));

        Task<BroadcastOutcome> b0 = relay.Enqueue(Bytes("b0"));
        cluster.SendUnmarked(cluster.Nodes[1], Bytes("b2"));
        cluster.Advance(TimeSpan.FromMilliseconds(2));
        Assert.That(b0.IsCompleted && b0.Result == BroadcastOutcome.Replaced);
    }

    [Test]
    public void A_rule_that_throws_is_logged_and_replaces_nothing()
    {
        var log = new RecordedLog();
        using VirtualCluster cluster = Joined(2, options => options with { LoggerFactory = log });
        BroadcastQueue queue = cluster.Nodes[0].Cluster.Broadcasts;
        queue.Replaces = (_, _) => throw new InvalidOperationException("broken rule");

        _ = queue.Enqueue(Bytes("a"));
        _ = queue.Enqueue(Bytes("b"));

        Assert.That(queue.Count, Is.EqualTo(2));
        Assert.That(log.Lines, Has.Some.Contains("broken rule"));
    }

    private static VirtualCluster Relaying(int count) =>
        Joined(count, options => options with { MessageRelay = new RelayOnce(), RetransmitMultiplier = 10 });
}
