using System.Buffers;
using Gossip.Members;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.UserMessages.Direct;

/// <summary>A connection that this node has opened for reliable messages. It carries one at a time, and has one owner.</summary>
internal sealed class MessageConnection : IAsyncDisposable
{
    private readonly Stream _stream;
    private readonly MessageStreamWriter _writer;
    private int _sent;

    private MessageConnection(Stream stream, StreamCodec codec, long dialled)
    {
        _stream = stream;
        _writer = codec.Writer(StreamRole.Dialler);
        Reader = codec.Reader(stream, StreamRole.Dialler);
        Dialled = dialled;
    }

    /// <summary>When this node began to connect. No clock of the other side has started earlier.</summary>
    public long Dialled { get; }

    /// <summary>Whether another message came before the latest, and so has had a receipt.</summary>
    public bool IsReused => _sent > 1;

    /// <inheritdoc cref="MessageStreamWriter.Message"/>
    public ArrayBufferWriter<byte> Message => _writer.Message;

    /// <summary>Reads the answer to the latest message.</summary>
    public MessageStreamReader Reader { get; }

    /// <inheritdoc cref="TransportExtensions.ConnectAsync"/>
    public static async Task<MessageConnection> OpenAsync(
        NodeContext node, ITransport transport, StreamCodec codec, NodeAddress destination, CancellationToken cancellationToken)
    {
        long dialled = node.Time.GetTimestamp();
        Stream stream = await transport.ConnectAsync(destination, node.Options.StreamTimeout, node.Time, cancellationToken);
        return new MessageConnection(stream, codec, dialled);
    }

    /// <inheritdoc cref="MessageStreamWriter.RequestAsync"/>
    public ValueTask SendAsync(Compression compression, CancellationToken cancellationToken)
    {
        _sent++;
        Reader.BeginNext();
        return _writer.RequestAsync(_stream, Reader, compression, cancellationToken);
    }

    /// <summary>Waits for the first byte of the answer, while the destination accepts other messages of the lane.</summary>
    /// <returns><see langword="false"/> if the connection has ended in an orderly way instead.</returns>
    /// <exception cref="TimeoutException">Neither happened in time.</exception>
    public async ValueTask<bool> HasAnswerAsync(NodeContext node, SendLane lane, CancellationToken cancellationToken)
    {
        TimeSpan timeout = node.Options.StreamTimeout;
        using var silence = new ReceiptTimeout(lane, timeout, node.Time, cancellationToken);
        try
        {
            Reader.BeginNext(firstSteps: StreamDeadline.StepsInAll);
            return await Reader.HasMoreAsync(silence.Token);
        }
        catch (OperationCanceledException exception)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new TimeoutException($"Timed out waiting for an answer: nothing was accepted there within {timeout}.", exception);
        }
    }

    /// <summary>
    /// Ends a connection on which the receiver waits for another message. After an orderly end, the side that closes first keeps the port
    /// for a minute (TIME_WAIT), and a busy sender would run out of ports.
    /// </summary>
    public ValueTask DeclineAsync()
    {
        _stream.Reset();
        return DisposeAsync();
    }

    public ValueTask DisposeAsync()
    {
        Reader.Dispose();
        return _stream.DisposeAsync();
    }
}
