using System.Net;
using System.Threading.Channels;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.SimulationTests.Clusters;

/// <summary>Counts the pings, requests for pings and new connections of one node.</summary>
internal sealed class CountingTransport(ITransport inner) : ITransport, IMessageHandler
{
    private readonly PacketReader _reader = new(LayerSettings.Plain);

    public int Pings { get; private set; }

    public int Dials { get; private set; }

    public IReadOnlyList<IPEndPoint> LocalEndPoints => inner.LocalEndPoints;

    public ChannelReader<Packet> Packets => inner.Packets;

    public ChannelReader<StreamConnection> Connections => inner.Connections;

    public ValueTask StartAsync(CancellationToken cancellationToken) => inner.StartAsync(cancellationToken);

    public bool TrySendPacket(ReadOnlySpan<byte> payload, in NodeAddress destination)
    {
        _reader.Read(payload.ToArray(), this);
        return inner.TrySendPacket(payload, destination);
    }

    public ValueTask<Stream> ConnectAsync(NodeAddress destination, CancellationToken cancellationToken)
    {
        Dials++;
        return inner.ConnectAsync(destination, cancellationToken);
    }

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    public void Handle(MessageType type, ReadOnlyMemory<byte> body)
    {
        if (type is MessageType.Ping or MessageType.IndirectPing)
        {
            Pings++;
        }
    }

    public void Drop(DropReason reason, int count = 1) => Assert.Fail($"A packet cannot be read: {reason}");
}
