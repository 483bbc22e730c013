using System.Net;
using System.Threading.Channels;
using Gossip.Transports;

namespace Gossip.Tests.UserMessages.Direct;

/// <summary>Imitates the end of a process: the system closes all its connections, and the node has no say in how.</summary>
internal sealed class KillableTransport : ITransport
{
    private readonly ITransport _inner;
    private readonly List<Stream> _streams = [];
    private bool _isKilled;

    public KillableTransport(ITransport inner)
    {
        _inner = inner;
        Connections = new NotingReader(inner.Connections, this);
    }

    public IReadOnlyList<IPEndPoint> LocalEndPoints => _inner.LocalEndPoints;

    public ChannelReader<Packet> Packets => _inner.Packets;

    public ChannelReader<StreamConnection> Connections { get; }

    public ValueTask StartAsync(CancellationToken cancellationToken) => _inner.StartAsync(cancellationToken);

    public bool TrySendPacket(ReadOnlySpan<byte> payload, in NodeAddress destination) => _inner.TrySendPacket(payload, destination);

    public async ValueTask<Stream> ConnectAsync(NodeAddress destination, CancellationToken cancellationToken) =>
        Note(await _inner.ConnectAsync(destination, cancellationToken));

    public ValueTask DisposeAsync() => _inner.DisposeAsync();

    /// <summary>Closes all connections, and each later one.</summary>
    public void Kill()
    {
        Stream[] open;
        lock (_streams)
        {
            _isKilled = true;
            open = [.. _streams];
        }

        Array.ForEach(open, stream => stream.Dispose());
    }

    private Stream Note(Stream stream)
    {
        lock (_streams)
        {
            if (!_isKilled)
            {
                _streams.Add(stream);
                return stream;
            }
        }

        stream.Dispose();
        return stream;
    }

    private sealed class NotingReader(ChannelReader<StreamConnection> inner, KillableTransport owner) : ChannelReader<StreamConnection>
    {
        public override Task Completion => inner.Completion;

        public override bool TryRead(out StreamConnection item)
        {
            if (!inner.TryRead(out item!))
            {
                return false;
            }

            owner.Note(item.Stream);
            return true;
        }

        public override ValueTask<bool> WaitToReadAsync(CancellationToken cancellationToken = default) =>
            inner.WaitToReadAsync(cancellationToken);
    }
}
