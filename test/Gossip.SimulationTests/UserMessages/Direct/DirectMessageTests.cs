using Gossip.Security;
using Gossip.Simulation;
using Gossip.Simulation.Scenarios;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.UserMessages.Direct;

/// <summary>Messages for one member.</summary>
public sealed class DirectMessageTests
{
    [Test]
    public void Ten_equal_messages_arrive_ten_times_and_nowhere_else([Values] bool encrypts, [Values] bool relaysAll)
    {
        using VirtualCluster cluster = Joined(3, options => options with
        {
            MessageRelay = relaysAll ? new Relay(_ => RelayDecision.DeliverAndRelay) : new RelayOnce(),
            Keyring = encrypts ? new Keyring(new byte[32]) : null,
        });
        List<UserMessage>[] received = [.. cluster.Nodes.Select(cluster.Read)];
        byte[] longest = Noise(cluster.Nodes[0].Cluster.Broadcasts.MaximumMessageLength);

        for (int i = 0; i < 10; i++)
        {
            cluster.Send(cluster.Nodes[0], cluster.Nodes[1].Cluster.LocalMember, longest);
        }

        cluster.Advance(2.Seconds());
        Assert.That(received.Select(each => each.Count), Is.EqualTo([0, 10, 0]));
        Assert.That(received[1].Select(message => message.IsDirect), Has.All.True);
    }

    [Test]
    public void An_unmarked_message_is_relayed_as_the_broadcast_of_a_memberlist_peer()
    {
        using VirtualCluster cluster = Joined(3, options => options with { MessageRelay = new RelayOnce() });
        List<UserMessage>[] received = [.. cluster.Nodes.Select(cluster.Read)];

        cluster.SendUnmarked(cluster.Nodes[0], Bytes("x"));
        cluster.Advance(2.Seconds());

        Assert.That(received.Select(each => each.Single().IsDirect), Has.All.False);
    }

    [Test]
    public void The_source_of_a_message_on_its_own_connection_is_the_member([Values] bool encrypts)
    {
        using VirtualCluster cluster = Joined(3, options => options with { Keyring = encrypts ? new Keyring(new byte[32]) : null });
        List<UserMessage> received = cluster.Read(cluster.Nodes[0]);

        cluster.Send(cluster.Nodes[2], cluster.Nodes[0].Cluster.LocalMember, Noise(20_000), Delivery.Reliable);

        cluster.Nodes[0].Cluster.Members.TryFind(received.Single().Source, out Member? sender);
        Assert.That(sender?.Name, Is.EqualTo(cluster.Nodes[2].Name));
    }
}
