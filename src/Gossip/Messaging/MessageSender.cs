using System.Buffers;
using System.Net;
using Gossip.Detection;
using Gossip.Links;
using Gossip.Scheduling;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Sends the application's messages to one node: in a packet, over the link with it, or over a stream of their own. If there is a key, a packet or
/// stream to a node of this library is addressed to its instance, and a stream is acknowledged (<see cref="Instances"/>). Other nodes get
/// messages as memberlist sends them.
/// </summary>
internal sealed class MessageSender(
    NodeContext node, ITransport transport, PacketMessages packets, StreamCodec codec, Instances instances, Pinger pinger)
{
    /// <summary>
    /// The memory for all long messages that are being sent. Messages wait here, before there is a connection that could time out.
    /// </summary>
    private readonly Allowance _memory = new(node.Options.Limits.MaximumStreamMemory / 2);

    /// <summary>The destinations that a long message is being sent to.</summary>
    private readonly HashSet<IPEndPoint> _busy = [];

    /// <summary>Short messages have a lane of their own, so that they never wait behind long ones.</summary>
    private readonly Dictionary<(NodeAddress Destination, bool IsLong), SendLane> _lanes = [];

    private readonly SlowReceivers _slow = new(node);

    public required MemberLinks Links { get; init; }

    /// <exception cref="DeliveryFailedException">The message did not arrive, or it is not certain that it did.</exception>
    public Task SendAsync(NodeAddress destination, ReadOnlyMemory<byte> payload, Delivery delivery, CancellationToken cancellationToken)
    {
        cancellationToken.ThrowIfCancellationRequested();
        return delivery == Delivery.Reliable
            ? SendStreamAsync(destination, payload, cancellationToken)
            : packets.SendAsync(destination, payload, cancellationToken);
    }

    /// <summary>
    /// Sends a message over a stream. Completes when the receiver has acknowledged the message or, if it cannot do that, when it has closed
    /// the connection in an orderly way.
    /// </summary>
    private async Task SendStreamAsync(NodeAddress destination, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken)
    {
        try
        {
            if (!await TrySendOverLinkAsync(destination, payload, cancellationToken))
            {
                await SendInLaneAsync(destination, payload, cancellationToken);
            }

            _lanes.GetValueOrDefault((destination, IsLong: false))?.NoteAnyAccepted();
            _lanes.GetValueOrDefault((destination, IsLong: true))?.NoteAnyAccepted();
        }
        catch (Exception exception)
        {
            // Whatever the network reported: if the caller cancelled, or the node has shut down, that is the reason.
            cancellationToken.ThrowIfCancellationRequested();
            throw new DeliveryFailedException($"The message to {destination} was not delivered, or it is not certain that it was: {exception.Message}", exception);
        }
    }

    private Task<bool> TrySendOverLinkAsync(NodeAddress destination, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken) =>
        Links.Find(destination)?.Messages.TrySendAsync(payload, cancellationToken) ?? Task.FromResult(false);

    private async Task SendInLaneAsync(NodeAddress destination, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken)
    {
        (NodeAddress, bool) key = (destination, payload.Length > LinkedMessages.Longest);
        if (!_lanes.TryGetValue(key, out SendLane? lane))
        {
            _lanes[key] = lane = new SendLane(node.Options.StreamTimeout, node.Time);
        }

        lane.Calls++;
        try
        {
            bool isAccepted = false;
            while (!isAccepted)
            {
                isAccepted = await TrySendInTurnAsync(lane, destination, payload, cancellationToken);
            }
        }
        finally
        {
            if (--lane.Calls == 0)
            {
                _lanes.Remove(key);
            }
        }
    }

    /// <returns><see langword="false"/> if the message needs another turn: a slow reader has had room only for other messages.</returns>
    private async Task<bool> TrySendInTurnAsync(
        SendLane lane, NodeAddress destination, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken)
    {
        bool hasWaited = await lane.EnterAsync(payload.Length, cancellationToken);
        try
        {
            // The link may have been opened, or have caught up, meanwhile.
            if (!hasWaited || !await TrySendOverLinkAsync(destination, payload, cancellationToken))
            {
                await SendOverConnectionAsync(destination, payload, cancellationToken);
            }
        }
        catch (Exception exception)
        {
            if (cancellationToken.IsCancellationRequested)
            {
                lane.Cancelled(payload.Length);
                throw;
            }

            lane.Failed(payload.Length, exception);
            if (exception is WireException { Fault: WireFault.InboxFull } && lane.IsMoving)
            {
                return false;
            }

            throw;
        }

        lane.Accepted(payload.Length);
        return true;
    }

    private async Task SendOverConnectionAsync(NodeAddress destination, ReadOnlyMemory<byte> payload, CancellationToken cancellationToken)
    {
        Allowance.Share share = await TakeMemoryAsync(destination, payload.Length, cancellationToken);
        try
        {
            if (await SendStreamOnceAsync(destination, payload, gone: Instances.None, cancellationToken) is { } gone)
            {
                // Another instance is there by now, and has said so.
                instances.Forget();
                if (await SendStreamOnceAsync(destination, payload, gone, cancellationToken) is not null)
                {
                    throw new WireException("another node answers there each time.");
                }
            }
        }
        finally
        {
            ReturnMemory(destination, share);
        }
    }

    /// <summary>
    /// Takes memory for a message, which exists twice while it is compressed or encrypted. A short message needs none, and does not wait
    /// for long ones. Half is reserved for destinations that no other long message is being sent to, so that a destination that does not
    /// read does not hold up the others.
    /// </summary>
    private async ValueTask<Allowance.Share> TakeMemoryAsync(NodeAddress destination, int length, CancellationToken cancellationToken)
    {
        if (length <= StreamMemoryBudget.Free)
        {
            return default;
        }

        bool isFirst = _busy.Add(destination.EndPoint);
        try
        {
            return await _memory.TakeAsync(new Allowance.Share(2L * length, isFirst), cancellationToken);
        }
        catch
        {
            ReturnMemory(destination, new Allowance.Share(0, isFirst));
            throw;
        }
    }

    private void ReturnMemory(NodeAddress destination, Allowance.Share share)
    {
        if (share.IsMember)
        {
            _busy.Remove(destination.EndPoint);
        }

        _memory.Return(share);
    }

    /// <returns>
    /// <see langword="null"/> if the message was delivered; otherwise the instance that it was for and that no longer exists.
    /// </returns>
    private async Task<ulong?> SendStreamOnceAsync(NodeAddress destination, ReadOnlyMemory<byte> payload, ulong gone, CancellationToken cancellationToken)
    {
        ulong instance = await FindAsync(destination, cancellationToken)
            ?? throw new TransportException("it answers no ping. It is not there, or its cluster name (label), keys or versions differ from those of this node.");
        if (instance == gone && instance != Instances.None)
        {
            // An attacker on the path may have made another node refuse a copy. The message itself may have arrived, and must not arrive
            // twice.
            throw new WireException("another node answered in its place.");
        }

        await using Stream stream = await transport.ConnectAsync(destination, node.Options.StreamTimeout, node.Time, cancellationToken);
        using MessageStreamReader reader = codec.Reader(stream, StreamRole.Dialler);
        MessageStreamWriter writer = codec.Writer(StreamRole.Dialler);
        DirectHeader? header = instance == Instances.None ? null : instances.NextTo(instance, Delivery.Reliable, payload.Length);
        if (header is { } direct)
        {
            direct.Write(writer.Message);
        }
        else
        {
            UserMessageHeader.Write(writer.Message, payload.Length, instances.NameHash, asksWait: true);
        }

        writer.Message.Write(payload.Span);
        await writer.RequestAsync(stream, reader, node.Options.EnableCompression, cancellationToken);
        return await IsTakenAsync(destination, reader, header, cancellationToken) ? null : instance;
    }

    /// <summary>
    /// Returns whether the receiver accepted the message. memberlist's protocol has no acknowledgement of messages, but a node that has
    /// read one closes the connection in an orderly way. A node that refuses one breaks the connection, or sends the reason. For a node of
    /// this library, an orderly end means nothing, because an attacker on the path can cause it.
    /// </summary>
    private async Task<bool> IsTakenAsync(
        NodeAddress destination, MessageStreamReader reader, DirectHeader? header, CancellationToken cancellationToken)
    {
        if (!await reader.HasMoreAsync(cancellationToken))
        {
            return header is null ? true : throw new WireException("the connection ended without an acknowledgement.");
        }

        switch (await reader.ReadTypeAsync(cancellationToken))
        {
            case MessageType.Ack:
                return IsTaken(destination, await reader.ReadBodyAsync(cancellationToken), header);
            case MessageType.Error:
                WireException refusal = await reader.ReadRefusalAsync(cancellationToken);
                bool isInboxFull = refusal.Message.EndsWith(ErrorMessage.InboxFull(header), StringComparison.Ordinal);
                throw isInboxFull ? new WireException(refusal.Message) { Fault = WireFault.InboxFull } : refusal;
            case var other:
                throw new WireException($"it answered with a message of type {other}.");
        }
    }

    /// <summary>
    /// Returns whether an acknowledgement accepts the message. An attacker on the path may have kept one for another message, which does
    /// not count.
    /// </summary>
    private bool IsTaken(in NodeAddress destination, ReadOnlyMemory<byte> body, DirectHeader? sent)
    {
        if (!AckMessage.TryRead(body, out AckMessage ack) || !Acknowledges(ack, sent))
        {
            throw new WireException("it acknowledged another message.");
        }

        if (ack.WaitedMilliseconds is { } waited)
        {
            _slow.Add(destination, TimeSpan.FromMilliseconds(waited));
        }

        return ack.Instance == Instances.None;
    }

    /// <summary>A message without a header is acknowledged only if it has waited.</summary>
    private static bool Acknowledges(in AckMessage ack, DirectHeader? sent) => sent is null
        ? ack.WaitedMilliseconds is not null
        : DirectHeader.TryRead(ack.Payload, out DirectHeader received) && received == sent;

    /// <returns>
    /// The instance number; <see cref="Instances.None"/> for a node that has none; <see langword="null"/> for a node that does not answer.
    /// </returns>
    private async ValueTask<ulong?> FindAsync(NodeAddress destination, CancellationToken cancellationToken)
    {
        // Without a key, an instance number proves nothing. A transport with certificates needs none.
        if (node.Options.Keyring is null)
        {
            return Instances.None;
        }

        Member? listed = node.Table.FindAt(destination);
        if (instances.TryFind(destination, listed, out ulong known))
        {
            return known;
        }

        ulong? found = await pinger.AskInstanceAsync(destination, overStream: true, cancellationToken);
        if (found is { } instance)
        {
            instances.Learn(destination, listed, instance);
        }

        return found;
    }
}
