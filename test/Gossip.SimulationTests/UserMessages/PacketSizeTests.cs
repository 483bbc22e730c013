using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using Gossip.SimulationTests.Exploration;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.UserMessages;

/// <summary>How full packets are, with the default size and with one that is set.</summary>
public sealed class PacketSizeTests
{
    [Test]
    public void Broadcasts_arrive_on_a_path_that_drops_datagrams_above_1280_bytes()
    {
        using VirtualCluster cluster = Joined(2);
        cluster.Network.Conditions = new LinkConditions { LargestPacket = 1280 };
        List<UserMessage> received = cluster.Read(cluster.Nodes[1]);

        SendBurst(cluster);

        Assert.That(received, Has.Count.EqualTo(24));
    }

    [TestCase(null, 1000, 1200)]
    [TestCase(1400, 1201, 1400)]
    public void Packets_are_filled_to_1200_bytes_unless_a_size_is_set(int? size, int least, int most)
    {
        List<int> lengths = [];
        using VirtualCluster cluster = Joined(2, options => options with
        {
            Limits = size is { } set ? new() { PacketBufferSize = set } : new(),
            Transport = new TamperedTransport(options.Transport!, (_, bytes) =>
            {
                lengths.Add(bytes.Length);
                return [bytes];
            }),
        });

        SendBurst(cluster);

        Assert.That(lengths.Max(), Is.InRange(least, most));
    }

    [Test]
    public void A_long_message_is_sent_and_relayed_with_its_key_if_that_fits([Values(0, 30, 150)] int shorter)
    {
        using VirtualCluster cluster = Joined(3, options => options with { MessageRelay = new RelayOnce(), RetransmitMultiplier = 10 });
        (VirtualNode sender, VirtualNode relay, VirtualNode far) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        cluster.Network.Mute([sender.Transport], [far.Transport]);
        List<UserMessage> received = cluster.Read(far);
        byte[] message = Noise(sender.Cluster.Broadcasts.MaximumMessageLength - shorter);

        _ = sender.Cluster.BroadcastAsync(message, key: "large");
        cluster.Advance(3.Seconds());

        Assert.That(sender.Cluster.Broadcasts.MaximumMessageLength, Is.EqualTo(1374));
        Assert.That(received.Single().Payload.ToArray(), Is.EqualTo(message));
        Assert.That((received[0].Source, received[0].BroadcastKey is null), Is.EqualTo((relay.EndPoint, shorter == 0)));
    }

    private static void SendBurst(VirtualCluster cluster)
    {
        for (int i = 0; i < 24; i++)
        {
            _ = cluster.Nodes[0].Cluster.BroadcastAsync(Noise(190 + i));
        }

        cluster.Advance(20.Seconds());
    }
}
