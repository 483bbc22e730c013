using System.Net;

namespace Gossip.Simulation.Network;

/// <summary>Delivers packets. Decides at random, and by the state of the network, whether and when each packet arrives.</summary>
internal sealed class PacketRouter(InMemoryNetwork network, Random random)
{
    private readonly Stack<PacketDelivery> _idle = new();

    /// <summary>Sends a packet.</summary>
    internal void Send(InMemoryTransport sender, ReadOnlySpan<byte> payload, IPEndPoint destination)
    {
        network.Observer?.PacketSent(sender, destination, payload);
        network.Statistics.PacketsSent++;
        network.Statistics.PacketBytesSent += payload.Length;
        sender.BytesSent += payload.Length;
        if (!network.TryFind(destination, out InMemoryTransport? receiver) || network.IsCut(sender, receiver))
        {
            network.Statistics.PacketsLost++;
            return;
        }

        if (!sender.Egress.TryPass(payload.Length, out long departure))
        {
            network.Statistics.PacketsDropped++;
            return;
        }

        if (network.Line is { } line)
        {
            departure = Math.Max(departure, line.Pass(sender, receiver, payload.Length));
        }

        LinkConditions conditions = network.ConditionsOf(sender, receiver);
        if (payload.Length > conditions.LargestPacket || Happens(conditions.PacketLoss))
        {
            network.Statistics.PacketsLost++;
            return;
        }

        Launch(sender, receiver, destination, payload, departure, conditions);
        if (Happens(conditions.Duplication))
        {
            network.Statistics.PacketsDuplicated++;
            Launch(sender, receiver, destination, payload, departure, conditions);
        }
    }

    /// <summary>Delivers a packet. Called at its time of arrival.</summary>
    internal void Arrive(PacketDelivery delivery)
    {
        InMemoryTransport receiver = delivery.Receiver!;
        if (receiver.IsDown)
        {
            network.Statistics.PacketsLost++;
            Recycle(delivery);
        }
        else if (!delivery.PassedIngress && receiver.Ingress.IsLimited)
        {
            PassIngress(delivery, receiver);
        }
        else
        {
            receiver.Receive(delivery);
        }
    }

    /// <summary>Creates a packet that has not been sent yet.</summary>
    internal PacketDelivery Load(InMemoryTransport sender, IPEndPoint destination, ReadOnlySpan<byte> payload)
    {
        PacketDelivery delivery = _idle.TryPop(out PacketDelivery? idle) ? idle : new PacketDelivery(this);
        delivery.Load(sender, destination, payload);
        return delivery;
    }

    /// <summary>Returns a packet that has arrived or is lost, for reuse.</summary>
    internal void Recycle(PacketDelivery delivery)
    {
        delivery.Clear();
        _idle.Push(delivery);
    }

    private void Launch(
        InMemoryTransport sender,
        InMemoryTransport receiver,
        IPEndPoint destination,
        ReadOnlySpan<byte> payload,
        long departure,
        LinkConditions conditions)
    {
        PacketDelivery delivery = Load(sender, destination, payload);
        delivery.Receiver = receiver;
        long arrival = departure + conditions.Latency.Sample(random);
        if (Happens(conditions.Reordering))
        {
            arrival += random.NextInt64(conditions.ReorderingDelay.Ticks + 1);
        }

        network.Clock.Schedule(delivery, arrival);
    }

    private void PassIngress(PacketDelivery delivery, InMemoryTransport receiver)
    {
        if (receiver.Ingress.TryPass(delivery.Payload.Length, out long arrival))
        {
            delivery.PassedIngress = true;
            network.Clock.Schedule(delivery, arrival);
        }
        else
        {
            network.Statistics.PacketsDropped++;
            Recycle(delivery);
        }
    }

    // Uses no random number if the probability is zero, which is faster.
    private bool Happens(double probability) => probability > 0 && random.NextDouble() < probability;
}
