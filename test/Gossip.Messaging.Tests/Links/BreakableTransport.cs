using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Gossip.Transports;

namespace Gossip.Messaging.Tests.Links;

/// <summary>A transport over sockets whose streams a test can break.</summary>
internal sealed class BreakableTransport : ITransport
{
    private readonly SocketTransport _inner = new(new SocketTransportOptions { BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)] });
    private readonly ConcurrentBag<Stream> _streams = [];

    public IReadOnlyList<IPEndPoint> LocalEndPoints => _inner.LocalEndPoints;

    public ChannelReader<Packet> Packets => _inner.Packets;

    public ChannelReader<StreamConnection> Connections => new Accepted(_inner.Connections, _streams);

    /// <summary>The sockets of all streams, also of closed ones.</summary>
    public IEnumerable<Socket> Sockets => _streams.OfType<NetworkStream>().Select(stream => stream.Socket);

    /// <summary>Breaks all streams of this node, whichever side has opened them.</summary>
    public void Break()
    {
        foreach (Stream stream in _streams)
        {
            stream.Reset();
        }
    }

    public ValueTask StartAsync(CancellationToken cancellationToken) => _inner.StartAsync(cancellationToken);

    public bool TrySendPacket(ReadOnlySpan<byte> payload, in NodeAddress destination) => _inner.TrySendPacket(payload, destination);

    public async ValueTask<Stream> ConnectAsync(NodeAddress destination, CancellationToken cancellationToken)
    {
        Stream stream = await _inner.ConnectAsync(destination, cancellationToken);
        _streams.Add(stream);
        return stream;
    }

    public ValueTask DisposeAsync() => _inner.DisposeAsync();

    private sealed class Accepted(ChannelReader<StreamConnection> inner, ConcurrentBag<Stream> streams) : ChannelReader<StreamConnection>
    {
        public override ValueTask<bool> WaitToReadAsync(CancellationToken cancellationToken = default) => inner.WaitToReadAsync(cancellationToken);

        public override bool TryRead(out StreamConnection item)
        {
            if (!inner.TryRead(out item!))
            {
                return false;
            }

            streams.Add(item.Stream);
            return true;
        }
    }
}
