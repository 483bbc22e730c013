using System.Collections.Concurrent;
using System.Net;
using System.Threading.Channels;
using Gossip.Transports;

namespace Gossip.TestSupport.Doubles;

/// <summary>Records every packet and every stream that a node sends, as an attacker on the path could.</summary>
internal sealed class RecordingTransport(ITransport inner) : ITransport
{
    public ConcurrentQueue<(byte[] Bytes, IPEndPoint To)> Packets { get; } = new();

    /// <summary>What was sent and answered on each connection that the node has opened.</summary>
    public ConcurrentQueue<(MemoryStream Bytes, MemoryStream Answer, IPEndPoint To)> Streams { get; } = new();

    /// <summary>Where connections lead instead, if anywhere.</summary>
    public IPEndPoint? Detour { get; set; }

    IReadOnlyList<IPEndPoint> ITransport.LocalEndPoints => inner.LocalEndPoints;

    ChannelReader<Packet> ITransport.Packets => inner.Packets;

    ChannelReader<StreamConnection> ITransport.Connections => inner.Connections;

    public ValueTask StartAsync(CancellationToken cancellationToken) => inner.StartAsync(cancellationToken);

    public bool TrySendPacket(ReadOnlySpan<byte> payload, in NodeAddress destination)
    {
        Packets.Enqueue((payload.ToArray(), destination.EndPoint));
        return inner.TrySendPacket(payload, destination);
    }

    public async ValueTask<Stream> ConnectAsync(NodeAddress destination, CancellationToken cancellationToken)
    {
        var bytes = new MemoryStream();
        var answer = new MemoryStream();
        Streams.Enqueue((bytes, answer, destination.EndPoint));
        Stream stream = await inner.ConnectAsync(destination with { EndPoint = Detour ?? destination.EndPoint }, cancellationToken);
        return new RecordedStream(stream, bytes, answer);
    }

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    private sealed class RecordedStream(Stream inner, MemoryStream bytes, MemoryStream answer) : Stream
    {
        public override bool CanRead => true;

        public override bool CanSeek => false;

        public override bool CanWrite => true;

        public override long Length => throw new NotSupportedException();

        public override long Position
        {
            get => throw new NotSupportedException();
            set => throw new NotSupportedException();
        }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int count = await inner.ReadAsync(buffer, cancellationToken);
            answer.Write(buffer.Span[..count]);
            return count;
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            bytes.Write(buffer.Span);
            return inner.WriteAsync(buffer, cancellationToken);
        }

        public override void Flush()
        {
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        public override async ValueTask DisposeAsync()
        {
            await inner.DisposeAsync();
            await base.DisposeAsync();
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing)
            {
                inner.Dispose();
            }

            base.Dispose(disposing);
        }
    }
}
