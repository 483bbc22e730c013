using System.Threading.Channels;

namespace Gossip.TestSupport.Doubles;

/// <summary>One connection of a <see cref="MultiplexingTransport"/>. Only the side that has dialled it opens streams on it.</summary>
internal sealed class SharedConnection
{
    /// <summary>A frame begins with its kind, the number of its stream, and the length of its data.</summary>
    private const int HeaderLength = 1 + sizeof(int) + sizeof(int);

    private readonly Channel<byte[]> _outgoing = Channel.CreateUnbounded<byte[]>();
    private readonly Dictionary<int, SharedStream> _streams = [];
    private readonly Task _running;
    private int _lastNumber;

    /// <param name="connection">The stream that is shared.</param>
    /// <param name="accept">Takes a stream that the other side has opened, and returns whether there was room for it.</param>
    /// <param name="keepAliveTimeout">The silence after which the connection is given up.</param>
    /// <param name="time">The node's clock.</param>
    public SharedConnection(Stream connection, Predicate<Stream> accept, TimeSpan keepAliveTimeout, TimeProvider time) =>
        _running = Task.WhenAll(WriteAsync(connection), ReadAsync(connection, accept, keepAliveTimeout, time));

    private enum FrameKind : byte
    {
        Open,
        Data,
        Close,
        KeepAlive,
    }

    public bool IsOpen { get; private set; } = true;

    public Stream OpenStream()
    {
        int number = ++_lastNumber;
        Send(FrameKind.Open, number);
        return _streams[number] = new SharedStream(this, number);
    }

    /// <summary>Sends what is queued, and then ends the connection with all its streams.</summary>
    public Task CloseAsync()
    {
        _outgoing.Writer.TryComplete();
        return _running;
    }

    private bool Send(FrameKind kind, int number, ReadOnlySpan<byte> data = default) =>
        _outgoing.Writer.TryWrite([(byte)kind, .. BitConverter.GetBytes(number), .. BitConverter.GetBytes(data.Length), .. data]);

    private async Task WriteAsync(Stream connection)
    {
        await using (connection)
        {
            try
            {
                while (await _outgoing.Reader.WaitToReadAsync() && _outgoing.Reader.TryRead(out byte[]? frame))
                {
                    await connection.WriteAsync(frame);
                }
            }
            catch (IOException)
            {
                return; // disposing the connection ends the reader too
            }
        }
    }

    private async Task ReadAsync(Stream connection, Predicate<Stream> accept, TimeSpan keepAliveTimeout, TimeProvider time)
    {
        TimeSpan interval = keepAliveTimeout / 4;
        using ITimer keepAlive = time.CreateTimer(_ => Send(FrameKind.KeepAlive, 0), state: null, interval, interval);
        using var silence = new CancellationTokenSource(keepAliveTimeout, time);
        byte[] header = new byte[HeaderLength];
        try
        {
            while (true)
            {
                await FillAsync(connection, header, silence.Token);
                byte[] data = new byte[BitConverter.ToInt32(header, 1 + sizeof(int))];
                await FillAsync(connection, data, silence.Token);
                silence.CancelAfter(keepAliveTimeout);
                Receive((FrameKind)header[0], BitConverter.ToInt32(header, 1), data, accept);
            }
        }
        catch (Exception exception) when (exception is IOException or OperationCanceledException or ObjectDisposedException)
        {
            IsOpen = false;
            _outgoing.Writer.TryComplete();
            _streams.Values.ToList().ForEach(stream => stream.Incoming.Writer.TryComplete());
        }
    }

    /// <summary>The framework's <c>ReadExactlyAsync</c> would continue on the thread pool, outside a simulation.</summary>
    private static async Task FillAsync(Stream connection, Memory<byte> buffer, CancellationToken cancellationToken)
    {
        while (!buffer.IsEmpty)
        {
            int count = await connection.ReadAsync(buffer, cancellationToken);
            buffer = count > 0 ? buffer[count..] : throw new EndOfStreamException();
        }
    }

    private void Receive(FrameKind kind, int number, byte[] data, Predicate<Stream> accept)
    {
        switch (kind)
        {
            case FrameKind.Open:
                _streams[number] = new SharedStream(this, number);
                if (!accept(_streams[number]))
                {
                    _streams[number].Dispose();
                }

                break;
            case FrameKind.Data:
                _streams.GetValueOrDefault(number)?.Incoming.Writer.TryWrite(data);
                break;
            case FrameKind.Close when _streams.Remove(number, out SharedStream? stream):
                stream.Incoming.Writer.TryComplete();
                break;
        }
    }

    private sealed class SharedStream(SharedConnection connection, int number) : AsyncStream
    {
        private ReadOnlyMemory<byte> _unread;

        public Channel<byte[]> Incoming { get; } = Channel.CreateUnbounded<byte[]>();

        public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
        {
            while (_unread.IsEmpty && await Incoming.Reader.WaitToReadAsync(cancellationToken))
            {
                _unread = Incoming.Reader.TryRead(out byte[]? data) ? data : default;
            }

            int count = Math.Min(buffer.Length, _unread.Length);
            _unread[..count].CopyTo(buffer);
            _unread = _unread[count..];
            return count;
        }

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            cancellationToken.ThrowIfCancellationRequested();
            bool isSent = connection._streams.ContainsKey(number) && connection.Send(FrameKind.Data, number, buffer.Span);
            return isSent ? ValueTask.CompletedTask : throw new IOException("The stream has ended.");
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing && connection._streams.Remove(number))
            {
                Incoming.Writer.TryComplete();
                connection.Send(FrameKind.Close, number);
            }

            base.Dispose(disposing);
        }
    }
}
