using System.Buffers;
using Gossip.Simulation;
using Gossip.Wire;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.UserMessages;

public sealed class EmptyMessageTests
{
    [Test]
    public void An_empty_message_is_counted_and_not_delivered([Values] Delivery delivery)
    {
        string name = $"receiver {delivery}";
        using var drops = new DropCounter(name);
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode node = cluster.AddNode(name);
        List<UserMessage> received = cluster.Read(node);

        if (delivery == Delivery.Reliable)
        {
            var empty = new ArrayBufferWriter<byte>();
            new UserMessageHeader(0).Write(empty);
            Assert.That(cluster.Converse(cluster.Stranger(), node, empty.WrittenSpan.ToArray()), Is.Empty);
        }
        else
        {
            cluster.Stranger().TrySendPacket([(byte)MessageType.User], new NodeAddress("", node.EndPoint));
        }

        cluster.Advance(TimeSpan.FromSeconds(1));
        Assert.That((received.Count, drops["empty"]), Is.EqualTo((0, 1)));
    }
}
