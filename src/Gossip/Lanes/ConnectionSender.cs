using System.Net;
using Gossip.Members;
using Gossip.Pings;
using Gossip.Scheduling;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.Lanes;

/// <summary>Sends a reliable message over a connection, and judges its outcome. Only for the loops of the node.</summary>
internal sealed class ConnectionSender(
    NodeContext node, ITransport transport, StreamCodec codec, Instances instances, Pinger pinger, Acknowledgers acknowledgers)
{
    /// <summary>
    /// The memory for all long messages that are being sent. Messages wait here, before there is a connection that could time out.
    /// </summary>
    private readonly Allowance _memory = new(node.Options.Limits.MaximumStreamMemory / 2);

    /// <summary>The destinations that a long message is being sent to.</summary>
    private readonly HashSet<IPEndPoint> _busy = [];

    private readonly SlowReceivers _slow = new(node);

    /// <summary>Sends a message, and completes when the receiver has accepted it.</summary>
    /// <param name="destination">The receiver.</param>
    /// <param name="payload">The message.</param>
    /// <param name="turn">Its turn. The connection that it holds is used. Afterwards it holds one if the receiver has offered that.</param>
    /// <param name="cancellationToken">Cancels sending.</param>
    /// <returns>The <see cref="MessageReceipt.Share"/> if the receiver has told it, and the message's place on its connection.</returns>
    public async Task<(uint? Share, ConnectionUse Use)> SendAsync(
        NodeAddress destination, ReadOnlyMemory<byte> payload, LaneTurn turn, CancellationToken cancellationToken)
    {
        Allowance.Share share = await turn.WaitForAsync(TakeMemoryAsync(destination, payload.Length, cancellationToken));
        try
        {
            Outcome outcome = await SendOnceAsync(destination, payload, turn, gone: Instances.None, cancellationToken);
            if (outcome.Gone is { } gone)
            {
                // Another instance is there by now, and has said so.
                instances.Forget();
                outcome = await SendOnceAsync(destination, payload, turn, gone, cancellationToken);
            }

            return outcome.Gone is null
                ? (outcome.Share, outcome.Use)
                : throw new WireException("another node answers there each time.");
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
        node.Strand.AssertCurrent();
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
        node.Strand.AssertCurrent();
        if (share.IsMember)
        {
            _busy.Remove(destination.EndPoint);
        }

        _memory.Return(share);
    }

    private async Task<Outcome> SendOnceAsync(
        NodeAddress destination, ReadOnlyMemory<byte> payload, LaneTurn turn, ulong gone, CancellationToken cancellationToken)
    {
        Receiver receiver = await turn.WaitForAsync(FindAsync(destination, cancellationToken));
        if (receiver.Instance == gone && gone != Instances.None)
        {
            // An attacker on the path may have made another node refuse a copy. The message itself may have arrived, and must not arrive
            // twice.
            throw new WireException("another node answered in its place.");
        }

        MessageConnection? offered = turn.TakeConnection();
        MessageConnection connection = offered ?? await MessageConnection.OpenAsync(node, transport, codec, destination, cancellationToken);
        MessageReceipt receipt = default;
        try
        {
            receipt = await TransferAsync(connection, receiver, payload, turn.Lane, cancellationToken);
        }
        finally
        {
            if (receipt.OffersMore)
            {
                turn.Keep(connection);
            }
            else
            {
                await connection.DisposeAsync();
            }
        }

        if (receipt.Waited is { } waited)
        {
            _slow.Add(destination, waited);
        }

        ConnectionUse useIfNew = receipt.OffersMore ? ConnectionUse.First : ConnectionUse.Only;
        ulong? missed = receipt.OtherInstance == Instances.None ? null : receiver.Instance;
        return new Outcome(missed, receipt.Share, offered is null ? useIfNew : ConnectionUse.Later);
    }

    private async Task<MessageReceipt> TransferAsync(
        MessageConnection connection, Receiver receiver, ReadOnlyMemory<byte> payload, SendLane lane, CancellationToken cancellationToken)
    {
        if (receiver.Instance == Instances.None)
        {
            PlainHeader(receiver.Address, payload.Length, lane).Write(connection.Message);
            await SendBodyAsync(connection, payload, endsWithMore: false, cancellationToken);
            return await ReadReceiptAsync(connection, receiver, lane, sent: null, cancellationToken);
        }

        DirectHeader header = instances.NextTo(receiver.Instance, Delivery.Reliable, payload.Length);
        instances.Hold(header);
        try
        {
            header.Write(connection.Message);
            bool endsWithMore = lane.HasWaitingCalls && node.Layers.SealingKeys is not null;
            await SendBodyAsync(connection, payload, endsWithMore, cancellationToken);
            return await ReadReceiptAsync(connection, receiver, lane, header, cancellationToken);
        }
        finally
        {
            instances.Release(header);
        }
    }

    /// <summary>Only an address that is a known member, with its name, excludes other nodes.</summary>
    private UserMessageHeader PlainHeader(in NodeAddress destination, int length, SendLane lane) => new(length)
    {
        Sender = instances.NameHash,
        Receiver = node.Table.Find(destination)?.Name,
        AsksAck = true,
        AsksWait = true,
        AsksShare = lane.IsInDemand,
        HasMore = lane.HasWaitingCalls,
    };

    private ValueTask SendBodyAsync(
        MessageConnection connection, ReadOnlyMemory<byte> payload, bool endsWithMore, CancellationToken cancellationToken)
    {
        Span<byte> body = connection.Message.GetSpan(payload.Length + 1);
        payload.Span.CopyTo(body);
        body[payload.Length] = DirectHeader.More;
        connection.Message.Advance(endsWithMore ? payload.Length + 1 : payload.Length);
        return connection.SendAsync(node.Options.EnableCompression && IsWorthCompressing(payload.Span), cancellationToken);
    }

    private static bool IsWorthCompressing(ReadOnlySpan<byte> payload) =>
        !SendLane.IsLong(payload.Length) || CompressedMessage.MayShrink(payload);

    /// <summary>Reads whether the message was accepted. A node that refuses one sends the reason, or breaks the connection.</summary>
    private async Task<MessageReceipt> ReadReceiptAsync(
        MessageConnection connection, Receiver receiver, SendLane lane, DirectHeader? sent, CancellationToken cancellationToken)
    {
        MessageStreamReader reader = connection.Reader;
        if (!await connection.HasAnswerAsync(node, lane, cancellationToken))
        {
            await JudgeOrderlyEndAsync(receiver, node.Time.GetElapsedTime(connection.Dialled), cancellationToken);
            return default;
        }

        switch (await reader.ReadTypeAsync(cancellationToken))
        {
            case MessageType.Ack:
                // An attacker on the path may have kept the receipt of another message.
                bool isRead = MessageReceipt.TryRead(await reader.ReadBodyAsync(cancellationToken), out MessageReceipt receipt);
                return isRead && receipt.Header == sent ? receipt : throw new WireException("it acknowledged another message.");
            case MessageType.Error:
                WireException refusal = await reader.ReadRefusalAsync(cancellationToken);
                bool isInboxFull = refusal.Message.EndsWith(ErrorMessage.InboxFull(sent), StringComparison.Ordinal);
                throw isInboxFull ? new WireException(refusal.Message) { Fault = WireFault.InboxFull } : refusal;
            case var other:
                throw new WireException($"it answered with a message of type {other}.");
        }
    }

    /// <summary>
    /// Throws unless an orderly end must do in place of a receipt. memberlist gives none: it closes a connection when it has read the
    /// message. But it closes it in the same way when the time for the whole connection is over.
    /// </summary>
    private async Task JudgeOrderlyEndAsync(Receiver receiver, TimeSpan took, CancellationToken cancellationToken)
    {
        if (receiver.Acknowledges)
        {
            acknowledgers.Forget(receiver.Address);
            throw new WireException("the connection ended without an acknowledgement.");
        }

        TimeSpan timeout = node.Options.StreamTimeout;
        if (took >= timeout && !await acknowledgers.RunsGossipAsync(receiver.Address, cancellationToken))
        {
            throw new WireException(
                $"it closed the connection after {took.TotalSeconds:0.#} s, and {nameof(GossipOptions.StreamTimeout)} is "
                + $"{timeout.TotalSeconds:0.###} s. memberlist does that without the message when its TCPTimeout is over. "
                + "Send less at a time, or raise both settings to the same value.");
        }
    }

    private async ValueTask<Receiver> FindAsync(NodeAddress destination, CancellationToken cancellationToken)
    {
        // Without a key, an instance number proves nothing. A transport with certificates needs none.
        if (node.Options.Keyring is null)
        {
            return new Receiver(destination, Instances.None, await acknowledgers.AcknowledgesAsync(destination, cancellationToken));
        }

        Member? listed = node.Table.FindAt(destination);
        if (!instances.TryFind(destination, listed, out ulong instance))
        {
            instance = await pinger.AskInstanceAsync(destination, overStream: true, cancellationToken) ?? throw new TransportException(
                "it answers no ping. It is not there, or its cluster name (label), keys or versions differ from those of this node.");
            instances.Learn(destination, listed, instance);
        }

        return new Receiver(destination, instance, Acknowledges: instance != Instances.None);
    }

    /// <summary>What is known of a destination.</summary>
    /// <param name="Address">The destination.</param>
    /// <param name="Instance">Its instance number; <see cref="Instances.None"/> without a key, and for another implementation.</param>
    /// <param name="Acknowledges">Whether it acknowledges every message, so that nothing else is success.</param>
    private readonly record struct Receiver(NodeAddress Address, ulong Instance, bool Acknowledges);

    /// <summary>The answer to a message.</summary>
    /// <param name="Gone">If it was not delivered, the instance that it was for and that no longer exists.</param>
    /// <param name="Share">The <see cref="MessageReceipt.Share"/>.</param>
    /// <param name="Use">The place of the message on its connection.</param>
    private readonly record struct Outcome(ulong? Gone, uint? Share, ConnectionUse Use);
}
