using System.Net;
using System.Threading.Channels;
using Gossip.Transports;

namespace Gossip.Tests.UserMessages.Direct;

/// <summary>Keeps only the written contract: its streams are its own, read little at a time, and always end in an orderly way.</summary>
/// <param name="inner">The transport that moves the bytes.</param>
/// <param name="beforeWrite">Awaited before each write.</param>
internal sealed class ContractTransport(ITransport inner, Func<CancellationToken, Task>? beforeWrite = null) : ITransport
{
    public IReadOnlyList<IPEndPoint> LocalEndPoints => inner.LocalEndPoints;

    public ChannelReader<Packet> Packets => inner.Packets;

    public ChannelReader<StreamConnection> Connections { get; } = new WrappingReader(inner.Connections, beforeWrite);

    public ValueTask StartAsync(CancellationToken cancellationToken) => inner.StartAsync(cancellationToken);

    public bool TrySendPacket(ReadOnlySpan<byte> payload, in NodeAddress destination) => inner.TrySendPacket(payload, destination);

    public async ValueTask<Stream> ConnectAsync(NodeAddress destination, CancellationToken cancellationToken) =>
        new PlainStream(await inner.ConnectAsync(destination, cancellationToken), beforeWrite);

    public ValueTask DisposeAsync() => inner.DisposeAsync();

    private sealed class WrappingReader(ChannelReader<StreamConnection> inner, Func<CancellationToken, Task>? beforeWrite)
        : ChannelReader<StreamConnection>
    {
        public override Task Completion => inner.Completion;

        public override bool TryRead(out StreamConnection item)
        {
            bool isRead = inner.TryRead(out StreamConnection? connection);
            item = isRead ? connection! with { Stream = new PlainStream(connection!.Stream, beforeWrite) } : null!;
            return isRead;
        }

        public override ValueTask<bool> WaitToReadAsync(CancellationToken cancellationToken = default) =>
            inner.WaitToReadAsync(cancellationToken);
    }

    private sealed class PlainStream(Stream inner, Func<CancellationToken, Task>? beforeWrite) : Stream
    {
        private int _reads;

        public override bool CanRead => true;

        public override bool CanWrite => true;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            int most = _reads++ % 3 == 0 ? 1 : 700;
            try
            {
                return await inner.ReadAsync(buffer[..Math.Min(buffer.Length, most)], cancellationToken);
            }
            catch (IOException)
            {
                return 0; // the contract knows no reset
            }
        }

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            if (beforeWrite is not null)
            {
                await beforeWrite(cancellationToken);
            }

            await inner.WriteAsync(buffer, cancellationToken);
        }

        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        public override void Flush() => inner.Flush();

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            inner.Dispose();
            base.Dispose(disposing);
        }
    }
}
