using Gossip.Links;
using Gossip.Members;
using Gossip.Pings;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.UserMessages.Direct;

/// <summary>Sends a reliable message over a connection, in the form that its receiver reads. Only for the loops of the node.</summary>
internal sealed class ConnectionSender(
    NodeContext node, ITransport transport, StreamCodec codec, Instances instances, Pinger pinger, MemberLinks links)
{
    private readonly SendMemory _memory = new(node);
    private readonly AnswerJudge _answers = new(node, new Acknowledgers(node, transport, codec));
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
        SendMemory.Reservation memory = await turn.WaitForAsync(_memory.TakeAsync(destination.EndPoint, payload.Length, cancellationToken));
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
            _memory.Return(memory);
        }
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
            await SendBodyAsync(connection, receiver.Address, payload, endsWithMore: false, cancellationToken);
            return await _answers.ReadReceiptAsync(connection, receiver, lane, sent: null, cancellationToken);
        }

        DirectHeader header = instances.NextTo(receiver.Instance, Delivery.Reliable, payload.Length);
        instances.Hold(header);
        try
        {
            header.Write(connection.Message);
            bool endsWithMore = lane.HasWaitingCalls && node.Layers.SealingKeys is not null;
            await SendBodyAsync(connection, receiver.Address, payload, endsWithMore, cancellationToken);
            return await _answers.ReadReceiptAsync(connection, receiver, lane, header, cancellationToken);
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
        MessageConnection connection, NodeAddress to, ReadOnlyMemory<byte> payload, bool endsWithMore, CancellationToken cancellationToken)
    {
        Span<byte> body = connection.Message.GetSpan(payload.Length + 1);
        payload.Span.CopyTo(body);
        body[payload.Length] = DirectHeader.More;
        connection.Message.Advance(endsWithMore ? payload.Length + 1 : payload.Length);
        return connection.SendAsync(ChooseCompression(to, payload.Span), cancellationToken);
    }

    private Compression ChooseCompression(in NodeAddress destination, ReadOnlySpan<byte> payload)
    {
        if (!node.Options.EnableCompression || !SendLane.IsLong(payload.Length))
        {
            return node.Compression;
        }

        if (!CompressedMessage.MayShrink(payload))
        {
            return Compression.None;
        }

        return links.Find(destination) is { Greeting.TakesBrotli: true } ? Compression.Brotli : Compression.Lzw;
    }

    private async ValueTask<Receiver> FindAsync(NodeAddress destination, CancellationToken cancellationToken)
    {
        Member? listed = node.Table.FindAt(destination);

        // Without a key, an instance number proves nothing. A transport with certificates needs none.
        if (node.Options.Keyring is null)
        {
            return new Receiver(destination, Instances.None, listed is not null && links.IsGossip(listed) ? listed : null);
        }

        if (!instances.TryFind(destination, listed, out ulong instance))
        {
            instance = await pinger.AskInstanceAsync(destination, overStream: true, cancellationToken) ?? throw new TransportException(
                "it answers no ping. It is not there, or its cluster name (label), keys or versions differ from those of this node.");
            instances.Learn(destination, listed, instance);
        }

        return new Receiver(destination, instance);
    }

    /// <summary>The answer to a message.</summary>
    /// <param name="Gone">If it was not delivered, the instance that it was for and that no longer exists.</param>
    /// <param name="Share">The <see cref="MessageReceipt.Share"/>.</param>
    /// <param name="Use">The place of the message on its connection.</param>
    private readonly record struct Outcome(ulong? Gone, uint? Share, ConnectionUse Use);
}
