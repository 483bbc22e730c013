using System.Buffers;
using Gossip.Wire;

namespace Gossip.FuzzTests.Targets;

/// <summary>The headers and records of streams and layers, under the same promises as the messages.</summary>
internal static class RecordTargets
{
    public static IEnumerable<FuzzTarget> All { get; } =
    [
        new("user-header", UserHeader, () => Vectors.Bodies(MessageType.User)),
        new("message-receipt", Receipt, () => [Encode(new() { Header = new(1, 2, 3, 4), OtherInstance = 5, Share = 6 }), Encode(default)]),
        new("push-pull-header", PushPullHeaders, () => Vectors.Bodies(MessageType.PushPull)),
        new("push-pull-node", PushPullNodes, () => [.. Vectors.Bodies(MessageType.PushPull).Select(AfterHeader), .. Vectors.Bodies(MessageType.Alive)]),
        new("compressed", Compressed, () => Vectors.Bodies(MessageType.Compressed).Where(body => body.Length < 2000)),
        new("broadcast-offer", Offer, () => [new BroadcastOffer(1, 2, "a", [new(3, default, true), new(4, default, false)]).Encode()[1..]]),
        new("offer-answer", Answer, () => [new OfferAnswer(1, 2, 3, TimeSpan.FromSeconds(4)).Encode()[1..]]),
    ];

    /// <summary>A change of the length breaks the envelope, so the value is also read without it.</summary>
    private static void Offer(byte[] body)
    {
        bool isOpen = AckEnvelope.TryOpen(body, BroadcastOffer.Field, out ReadOnlySpan<byte> value) && !value.IsEmpty;
        value = isOpen ? value : body.AsSpan(Math.Min(body.Length, AckEnvelope.Overhead - 1));
        if (BroadcastOffer.Read(value) is { } offer)
        {
            Promise.Holds(offer.Broadcasts.Length <= BroadcastOffer.MostBroadcasts, "A count is within its limit");
            Promise.Holds(value.SequenceEqual(offer.Encode().AsSpan(AckEnvelope.Overhead)), "Encoded again it says the same");
        }
    }

    private static void Answer(byte[] body)
    {
        if (AckEnvelope.TryOpen(body, OfferAnswer.Field, out ReadOnlySpan<byte> value) && OfferAnswer.Read(value) is { } answer)
        {
            Promise.Holds(answer.Encode().AsSpan(1).SequenceEqual(body), "Encoded again it says the same");
        }
    }

    private static void UserHeader(byte[] body)
    {
        if (!MessageTargets.Decodes(body, static body => UserMessageHeader.TryRead(body, out _)))
        {
            return;
        }

        UserMessageHeader.TryRead(body, out UserMessageHeader header);
        Promise.Holds(header.Length is >= 0 and <= WireLimits.MaximumUserMessage, "A length is within its limit");
        var output = new ArrayBufferWriter<byte>();
        header.Write(output);
        Promise.Holds(UserMessageHeader.TryRead(output.WrittenMemory[1..], out UserMessageHeader again) && again == header, "Encoded again it says the same");
    }

    private static void Receipt(byte[] body)
    {
        if (MessageReceipt.TryRead(body, out MessageReceipt receipt))
        {
            bool isRead = MessageReceipt.TryRead(Encode(receipt), out MessageReceipt again);
            Promise.Holds(isRead && again == receipt, "Encoded again it says the same");
        }
    }

    private static byte[] Encode(MessageReceipt receipt)
    {
        var output = new ArrayBufferWriter<byte>();
        receipt.Write(output);
        return output.WrittenSpan[1..].ToArray();
    }

    private static void PushPullHeaders(byte[] body)
    {
        if (!MessageTargets.Decodes(body, static body => PushPullHeader.TryRead(body, out _)))
        {
            return;
        }

        PushPullHeader.TryRead(body, out PushPullHeader header);
        Promise.Holds(header.NodeCount is >= 0 and <= WireLimits.MaximumPushPullNodes, "A count is within its limit");
        Promise.Holds(header.UserStateLength is >= 0 and <= WireLimits.MaximumUserState, "A length is within its limit");
        var output = new ArrayBufferWriter<byte>();
        PushPullHeader.Write(output, header.NodeCount, header.UserStateLength, header.Join, header.IsSenderFirst);
        Promise.Holds(PushPullHeader.TryRead(output.WrittenMemory[1..], out PushPullHeader again) && again == header, "Encoded again it says the same");
    }

    private static void PushPullNodes(byte[] body)
    {
        if (!MessageTargets.Decodes(body, static body => PushPullNode.TryRead(body.Span, out _, out _)))
        {
            return;
        }

        PushPullNode.TryRead(body, out PushPullNode node, out int length);
        var scanner = new MessagePackScanner(body.Length);
        scanner.Scan(body);
        Promise.Equal(length, scanner.Length, "A record is as long as its value");
        byte[] encoded = Write(node);
        Promise.Holds(PushPullNode.TryRead(encoded, out PushPullNode again, out length) && length == encoded.Length, "Encoded again it decodes");
        Promise.Equal(Text(again), Text(node), "Encoded again it says the same");
        Promise.SameBytes(Write(again), encoded, "Encoding is stable");
    }

    private static void Compressed(byte[] body)
    {
        if (!MessageTargets.Decodes(body, static body => CompressedMessage.TryRead(body, out _)))
        {
            return;
        }

        CompressedMessage.TryRead(body, out CompressedMessage message);
        var output = new ArrayBufferWriter<byte>();
        CompressedMessage.Write(output, message.Buffer, message.Compression);
        Promise.Holds(CompressedMessage.TryRead(output.WrittenMemory[1..], out CompressedMessage again), "Encoded again it decodes");
        Promise.SameBytes(again.Buffer, message.Buffer, "Encoded again it says the same");
        Promise.Equal(again.Compression, message.Compression, "Encoded again it has the same algorithm");
    }

    public static string Text(in PushPullNode node) =>
        $"{Decoded.Text(node.Name)} {Decoded.Hex(node.Address)}:{node.Port} {Decoded.Hex(node.Metadata)} {Decoded.IsNil(node.Metadata)} " +
        $"{node.Incarnation} {node.State} {Decoded.Versions(node.Versions)}";

    private static byte[] Write(in PushPullNode node)
    {
        var output = new ArrayBufferWriter<byte>();
        PushPullNode.Write(
            output, Decoded.Text(node.Name), node.Address, node.Port, node.Metadata, node.Incarnation, node.State, node.Versions);
        return output.WrittenSpan.ToArray();
    }

    private static byte[] AfterHeader(byte[] body)
    {
        var scanner = new MessagePackScanner(body.Length);
        scanner.Scan(body);
        return body[scanner.Length..];
    }
}
