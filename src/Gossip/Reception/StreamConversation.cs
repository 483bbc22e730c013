using System.Net;
using System.Text;
using Gossip.Diagnostics;
using Gossip.Links;
using Gossip.Messaging;
using Gossip.Scheduling;
using Gossip.Synchronization;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.Reception;

/// <summary>Serves one connection that another node opened: reads its one message and answers.</summary>
internal sealed class StreamConversation(
    NodeContext node, PushPullExchange pushPull, Allowance pushPulls, MessageReceiver messages, Instances instances, StreamCodec codec)
{
    private readonly StreamShares _shares = new(node.Options);

    public required MemberLinks Links { get; init; }

    public required MemberPull Pull { get; init; }

    public required MemberStreams Streams { get; init; }

    /// <summary>
    /// Serves the connection and closes it. The end is orderly only if all went well, or if the other side has been told that it did not,
    /// because a sender of messages takes an orderly end for success. Whatever the other side does ends only this connection. A stream that
    /// becomes a link stays open.
    /// </summary>
    public async Task ServeAsync(StreamConnection connection, CancellationToken cancellationToken)
    {
        Stream stream = connection.Stream;
        using MessageStreamReader reader = codec.Reader(stream, StreamRole.Listener, connection.Source.Address);
        try
        {
            if (!await ServeAsync(connection, reader, cancellationToken))
            {
                await stream.DisposeAsync();
            }
        }
        catch (Exception exception)
        {
            await using var ended = stream;
            if (cancellationToken.IsCancellationRequested)
            {
                node.Diagnostics.Log.StreamAbandoned(connection.Source);
                stream.Reset();
                return;
            }

            Report(connection, exception);
            await EndAsync(stream, reader, exception, cancellationToken);
        }
    }

    private void Report(StreamConnection connection, Exception exception)
    {
        if (exception is WireException { Fault: WireFault.Silence })
        {
            // A load balancer or an orchestrator checks the port this way.
            node.Diagnostics.Log.StreamUnused(connection.Source);
            return;
        }

        node.Diagnostics.TellUnexpected("a conversation that another node began", exception);
        node.Diagnostics.StreamFailed(connection.Source, exception);
    }

    /// <summary>
    /// Ends a failed conversation. If the other node belongs to the cluster and sent something invalid, it is told the reason. Strangers
    /// are told nothing.
    /// </summary>
    private async Task EndAsync(Stream stream, MessageStreamReader reader, Exception fault, CancellationToken cancellationToken)
    {
        if (fault is MergeRefusedException { IsToldByState: true })
        {
            return;
        }

        if (fault is not (WireException or MergeRefusedException) || !reader.IsFromOurCluster)
        {
            stream.Reset();
            return;
        }

        try
        {
            // The part of the message that was received is no longer needed.
            reader.Dispose();
            MessageStreamWriter writer = codec.Writer(StreamRole.Listener);
            ErrorMessage.Write(writer.Message, fault.Message);
            await writer.SendAsync(stream, compress: false, cancellationToken);
            await codec.DrainAsync(stream, cancellationToken);
        }
        catch (Exception exception)
        {
            // The other node has gone, so it does not need the answer.
            node.Diagnostics.TellUnexpected("answering a failed conversation", exception);
            stream.Reset();
        }
    }

    /// <returns>Whether the stream stays open, and belongs to <see cref="Links"/> or <see cref="Streams"/>.</returns>
    private async Task<bool> ServeAsync(StreamConnection connection, MessageStreamReader reader, CancellationToken cancellationToken)
    {
        switch (await reader.ReadTypeAsync(cancellationToken))
        {
            case MessageType.PushPull:
                await InTurnAsync(reader, () => pushPull.AnswerAsync(connection, reader, cancellationToken), cancellationToken);
                break;
            case MessageType.Fetch:
                await InTurnAsync(reader, () => Pull.AnswerWithDifferenceAsync(connection.Stream, reader, cancellationToken), cancellationToken);
                break;
            case MessageType.Ping:
                return await AnswerPingAsync(connection, reader, cancellationToken);
            case MessageType.User:
                await TakePlainMessageAsync(connection, reader, cancellationToken);
                break;
            case MessageType.Direct:
                await TakeMessageAsync(connection, reader, cancellationToken);
                break;
            case var other:
                throw new WireException($"A stream cannot begin with a message of type {other}.");
        }

        return false;
    }

    /// <summary>Receives a message as memberlist sends it. Only a sender that has asked is told of a wait, or of its share.</summary>
    private async Task TakePlainMessageAsync(StreamConnection connection, MessageStreamReader reader, CancellationToken cancellationToken)
    {
        ReadOnlyMemory<byte> payload = await reader.ReadUserMessageAsync(cancellationToken);
        IPEndPoint sender = StreamSenders.Find(node.Table.Snapshot, connection, reader.UserHeader.Sender);
        TimeSpan? waited = await messages.ReceiveAsync(payload, sender, header: null, cancellationToken);
        uint? share = reader.UserHeader is { AsksShare: true, Sender: { } hash } ? _shares.Grant(hash, payload.Length) : null;
        if (share is not null || (waited is not null && reader.UserHeader.AsksWait))
        {
            await AcknowledgeAsync(connection.Stream, header: null, Instances.None, waited, share, cancellationToken);
        }
    }

    /// <summary>
    /// Receives a message that is for this node only, once. The answer repeats the header, which proves that this node could read it. If
    /// the message was for another instance, the answer contains this node's.
    /// </summary>
    private async Task TakeMessageAsync(StreamConnection connection, MessageStreamReader reader, CancellationToken cancellationToken)
    {
        DirectHeader header = await reader.ReadDirectHeaderAsync(cancellationToken);
        IPEndPoint sender = StreamSenders.Find(node.Table.Snapshot, connection, (uint)header.From);
        DirectVerdict verdict = instances.Accept(header, sender);
        if (verdict != DirectVerdict.Accepted)
        {
            node.Diagnostics.Metrics.Dropped(verdict == DirectVerdict.Repeated ? DropReason.Repeated : DropReason.WrongNode, TrafficKind.User);
        }

        switch (verdict)
        {
            case DirectVerdict.Accepted:
                ReadOnlyMemory<byte> payload = await reader.ReadDirectMessageAsync(header, cancellationToken);
                TimeSpan? waited = await messages.ReceiveAsync(payload, sender, header, cancellationToken);
                uint share = _shares.Grant((uint)header.From, payload.Length);
                await AcknowledgeAsync(connection.Stream, header, Instances.None, waited, share, cancellationToken);
                break;
            case DirectVerdict.ForAnother:
                await AcknowledgeAsync(connection.Stream, header, instances.Own, waited: null, share: null, cancellationToken);
                await codec.DrainAsync(connection.Stream, cancellationToken);
                break;
            default:
                throw new WireException("The message has arrived before.");
        }
    }

    private async Task AcknowledgeAsync(
        Stream stream, DirectHeader? header, ulong instance, TimeSpan? waited, uint? share, CancellationToken cancellationToken)
    {
        byte[] receipt = header is null ? [] : new byte[DirectHeader.Length];
        header?.Write(receipt);
        MessageStreamWriter writer = codec.Writer(StreamRole.Listener);
        AckMessage.Write(writer.Message, sequenceNumber: 0, receipt, instance, waited: waited, share: share);
        await writer.SendAsync(stream, compress: false, cancellationToken);
    }

    private async Task InTurnAsync(MessageStreamReader reader, Func<Task> answer, CancellationToken cancellationToken)
    {
        Allowance.Share turn = await WaitForTurnAsync(reader, cancellationToken);
        try
        {
            await answer();
        }
        finally
        {
            pushPulls.Return(turn);
        }
    }

    /// <summary>
    /// Waits for less time than the other side does, so that the other side learns the reason. A node that joins is a stranger too, and so
    /// is one that repeats what a joining node has sent.
    /// </summary>
    private async Task<Allowance.Share> WaitForTurnAsync(MessageStreamReader reader, CancellationToken cancellationToken)
    {
        using CancellationTokenSource deadline = node.Time.CreateTimeout(node.Options.StreamTimeout / 2);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(deadline.Token, cancellationToken);
        try
        {
            return await pushPulls.TakeAsync(reader.Share(1), either.Token);
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
            throw new WireException($"{node.Options.Limits.MaximumPushPulls} {ErrorMessage.TooManyPushPulls}");
        }
    }

    private async Task<bool> AnswerPingAsync(StreamConnection connection, MessageStreamReader reader, CancellationToken cancellationToken)
    {
        ReadOnlyMemory<byte> body = await reader.ReadBodyAsync(cancellationToken);
        if (!PingMessage.TryRead(body, out PingMessage ping))
        {
            throw new WireException("The ping is malformed.");
        }

        if (!ping.Node.IsEmpty && !node.Local.Is(ping.Node))
        {
            node.Diagnostics.Metrics.Dropped(DropReason.WrongNode, TrafficKind.Ping);
            return false;
        }

        if (ping is { LinkKind: LinkKind.Stream, LinkSecret.IsEmpty: false })
        {
            await Streams.AcceptAsync(Encoding.UTF8.GetString(ping.SourceNode), connection.Stream, ping.SequenceNumber, ping.LinkSecret.ToArray(), cancellationToken);
            return true;
        }

        if (Links.Admit(ping, connection.Stream) is { } member)
        {
            await Links.AcceptAsync(member, connection.Stream, ping.SequenceNumber, ping.LinkSecret.ToArray(), cancellationToken);
            return true;
        }

        MessageStreamWriter writer = codec.Writer(StreamRole.Listener);
        int port = ping.AsksInstance ? connection.Stream.Ports().Remote : 0;
        AckMessage.Write(writer.Message, ping.SequenceNumber, default, ping.AsksInstance ? instances.Own : Instances.None, seenPort: port);
        await writer.SendAsync(connection.Stream, compress: false, cancellationToken);
        return false;
    }
}
