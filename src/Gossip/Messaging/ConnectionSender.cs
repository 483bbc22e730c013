using System.Buffers;
using System.Net;
using Gossip.Detection;
using Gossip.Scheduling;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>Sends a reliable message over a connection of its own. Only for the loops of the node.</summary>
internal sealed class ConnectionSender(NodeContext node, ITransport transport, StreamCodec codec, Instances instances, Pinger pinger)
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
    /// <param name="asksShare">Whether the receiver should tell its share. With a key, it does that unasked.</param>
    /// <param name="cancellationToken">Cancels sending.</param>
    /// <returns>Its length on the wire, and the <see cref="AckMessage.Share"/> if the receiver has told it.</returns>
    public async Task<(int WireLength, uint? Share)> SendAsync(
        NodeAddress destination, ReadOnlyMemory<byte> payload, bool asksShare, CancellationToken cancellationToken)
    {
        Allowance.Share share = await TakeMemoryAsync(destination, payload.Length, cancellationToken);
        try
        {
            Outcome outcome = await SendOnceAsync(destination, payload, asksShare, gone: Instances.None, cancellationToken);
            if (outcome.Gone is { } gone)
            {
                // Another instance is there by now, and has said so.
                instances.Forget();
                outcome = await SendOnceAsync(destination, payload, asksShare, gone, cancellationToken);
            }

            return outcome.Gone is null
                ? (outcome.WireLength, outcome.Share)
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
        NodeAddress destination, ReadOnlyMemory<byte> payload, bool asksShare, ulong gone, CancellationToken cancellationToken)
    {
        ulong instance = await FindAsync(destination, cancellationToken)
            ?? throw new TransportException(
                "it answers no ping. It is not there, or its cluster name (label), keys or versions differ from those of this node.");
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
            UserMessageHeader.Write(writer.Message, payload.Length, instances.NameHash, asksWait: true, asksShare);
        }

        writer.Message.Write(payload.Span);
        await writer.RequestAsync(stream, reader, node.Options.EnableCompression, cancellationToken);
        return await ReadOutcomeAsync(destination, reader, header, cancellationToken) with { WireLength = writer.SentLength };
    }

    /// <summary>
    /// Reads whether the receiver accepted the message. memberlist's protocol has no acknowledgement of messages, but a node that has
    /// read one closes the connection in an orderly way. A node that refuses one breaks the connection, or sends the reason. For a node of
    /// this library, an orderly end means nothing, because an attacker on the path can cause it.
    /// </summary>
    private async Task<Outcome> ReadOutcomeAsync(
        NodeAddress destination, MessageStreamReader reader, DirectHeader? header, CancellationToken cancellationToken)
    {
        if (!await reader.HasMoreAsync(cancellationToken))
        {
            return header is null ? default : throw new WireException("the connection ended without an acknowledgement.");
        }

        switch (await reader.ReadTypeAsync(cancellationToken))
        {
            case MessageType.Ack:
                return ReadAck(destination, await reader.ReadBodyAsync(cancellationToken), header);
            case MessageType.Error:
                WireException refusal = await reader.ReadRefusalAsync(cancellationToken);
                bool isInboxFull = refusal.Message.EndsWith(ErrorMessage.InboxFull(header), StringComparison.Ordinal);
                throw isInboxFull ? new WireException(refusal.Message) { Fault = WireFault.InboxFull } : refusal;
            case var other:
                throw new WireException($"it answered with a message of type {other}.");
        }
    }

    /// <summary>
    /// Reads whether an acknowledgement accepts the message. An attacker on the path may have kept one for another message, which does
    /// not count.
    /// </summary>
    private Outcome ReadAck(in NodeAddress destination, ReadOnlyMemory<byte> body, DirectHeader? sent)
    {
        if (!AckMessage.TryRead(body, out AckMessage ack) || !Acknowledges(ack, sent))
        {
            throw new WireException("it acknowledged another message.");
        }

        if (ack.WaitedMilliseconds is { } waited)
        {
            _slow.Add(destination, TimeSpan.FromMilliseconds(waited));
        }

        return new Outcome(ack.Instance == Instances.None ? null : sent?.To ?? Instances.None, ack.Share);
    }

    /// <summary>A message without a header is acknowledged only if it has waited, or has asked for the share.</summary>
    private static bool Acknowledges(in AckMessage ack, DirectHeader? sent) => sent is null
        ? ack.WaitedMilliseconds is not null || ack.Share is not null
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

    /// <summary>The answer to a message.</summary>
    /// <param name="Gone">If it was not delivered, the instance that it was for and that no longer exists.</param>
    /// <param name="Share">The <see cref="AckMessage.Share"/>.</param>
    /// <param name="WireLength">The length of the message on the wire.</param>
    private readonly record struct Outcome(ulong? Gone, uint? Share, int WireLength = 0);
}
