using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.Links;

/// <summary>Messengers use the links that also watch members and carry reliable messages.</summary>
public sealed class SharedLinkTests
{
    [Test]
    public void A_crash_just_after_the_messenger_ended_is_known_within_a_second([Values(0, 0.05, 0.3)] double seconds)
    {
        using var messengers = new MessengerFixture(5);
        VirtualCluster cluster = messengers.Cluster;
        messengers.Advance(10);
        cluster.Run(async () => await messengers[0].DisposeAsync());
        messengers.Advance(seconds);

        cluster.Nodes[0].Crash(CrashKind.ProcessLost);
        messengers.Advance(1);

        Assert.That(cluster.RunningNodes.Select(node => node.StateOf(cluster.Nodes[0])), Has.All.EqualTo(MemberState.Failed));
    }

    [Test]
    public void Members_that_end_their_messengers_and_leave_do_not_fail([Range(1, 3)] int seed)
    {
        using var messengers = new MessengerFixture(12, seed);
        messengers.Advance(10);

        for (int i = 0; i < 8; i++)
        {
            messengers.Cluster.Run(async () => await messengers[i].DisposeAsync());
            messengers.Cluster.Nodes[i].Leave();
            messengers.Advance(3);
        }

        Assert.That(messengers.Cluster.Nodes.SelectMany(node => node.Events), Has.None.InstanceOf<MemberFailed>());
    }

    [Test]
    public void A_messenger_that_ends_does_not_wait_for_a_paused_member_without_one()
    {
        using var messengers = new MessengerFixture(2);
        messengers.Cluster.Run(async () => await messengers[1].DisposeAsync());
        messengers.Advance(5);
        messengers.Cluster.Nodes[1].Pause();
        TimeSpan began = messengers.Cluster.Elapsed;

        messengers.Cluster.Run(async () => await messengers[0].DisposeAsync());

        Assert.That(messengers.Cluster.Elapsed - began, Is.LessThan(TimeSpan.FromSeconds(0.5)));
    }

    [Test]
    public void A_cluster_has_one_messenger_at_a_time()
    {
        using var messengers = new MessengerFixture(2);
        Assert.That(() => Messenger.Start(messengers[0].Cluster), Throws.InvalidOperationException.With.Message.Contains("has a messenger already"));

        messengers.Cluster.Run(async () => await messengers[0].DisposeAsync());
        messengers.Messengers[0] = messengers.StartMessenger(messengers.Cluster.Nodes[0]);
        messengers.Advance(1);

        Assert.That(messengers.Messengers.Select(messenger => messenger.LinkCount), Has.All.EqualTo(1));
    }
}
