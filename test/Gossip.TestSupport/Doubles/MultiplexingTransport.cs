using System.Net;
using System.Threading.Channels;
using Gossip.Transports;

namespace Gossip.TestSupport.Doubles;

/// <summary>
/// A transport whose streams to one node share a connection, as with QUIC or yamux. Opening a stream asks no other machine, and all
/// streams end when the connection has been silent for too long. For virtual time only: it has no locks and no flow control.
/// </summary>
/// <param name="inner">Carries the packets and the shared connections.</param>
/// <param name="keepAliveTimeout">The silence after which a connection is given up.</param>
/// <param name="time">The node's clock.</param>
internal sealed class MultiplexingTransport(ITransport inner, TimeSpan keepAliveTimeout, TimeProvider time) : ITransport
{
    private readonly Channel<StreamConnection> _accepted = Channel.CreateBounded<StreamConnection>(128);
    private readonly Dictionary<IPEndPoint, SharedConnection> _dialled = [];
    private readonly List<SharedConnection> _all = [];
    private Task _accepting = Task.CompletedTask;

    public IReadOnlyList<IPEndPoint> LocalEndPoints => inner.LocalEndPoints;

    public ChannelReader<Packet> Packets => inner.Packets;

    public ChannelReader<StreamConnection> Connections => _accepted.Reader;

    public async ValueTask StartAsync(CancellationToken cancellationToken)
    {
        await inner.StartAsync(cancellationToken);
        _accepting = AcceptAsync();
    }

    public bool TrySendPacket(ReadOnlySpan<byte> payload, in NodeAddress destination) => inner.TrySendPacket(payload, destination);

    public async ValueTask<Stream> ConnectAsync(NodeAddress destination, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        if (_dialled.GetValueOrDefault(destination.EndPoint) is not { IsOpen: true } connection)
        {
            connection = Share(await inner.ConnectAsync(destination, cancellationToken), accept: _ => false);
            _dialled[destination.EndPoint] = connection;
        }

        return connection.OpenStream();
    }

    public async ValueTask DisposeAsync()
    {
        await inner.DisposeAsync();
        await _accepting;
        _accepted.Writer.TryComplete();
        await Task.WhenAll(_all.Select(connection => connection.CloseAsync()));
    }

    private async Task AcceptAsync()
    {
        while (await inner.Connections.WaitToReadAsync())
        {
            if (inner.Connections.TryRead(out StreamConnection? connection))
            {
                Share(connection.Stream, stream => _accepted.Writer.TryWrite(connection with { Stream = stream }));
            }
        }
    }

    private SharedConnection Share(Stream stream, Predicate<Stream> accept)
    {
        var connection = new SharedConnection(stream, accept, keepAliveTimeout, time);
        _all.Add(connection);
        return connection;
    }
}
