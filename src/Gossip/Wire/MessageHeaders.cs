using System.Buffers;
using System.Buffers.Binary;

namespace Gossip.Wire;

/// <summary>
/// The header of an application message for a single node, between nodes of this library that share a key. It names the instance of the
/// node that the message is for, and has a number that its sender uses only once. So a recorded message cannot be replayed.
/// </summary>
/// <param name="To">The instance that the message is for.</param>
/// <param name="From">Identifies the sender, for this receiver only.</param>
/// <param name="Number">The number of the message among those of this sender to this receiver, from 1.</param>
/// <param name="MessageLength">The length of the message that follows, in bytes.</param>
internal readonly record struct DirectHeader(ulong To, ulong From, ulong Number, int MessageLength)
{
    public const int Length = (3 * sizeof(ulong)) + sizeof(uint);

    /// <returns>Whether the header is complete, and the announced length is within <see cref="WireLimits.MaximumUserMessage"/>.</returns>
    public static bool TryRead(ReadOnlySpan<byte> bytes, out DirectHeader header)
    {
        header = default;
        if (bytes.Length < Length || BinaryPrimitives.ReadUInt32BigEndian(bytes[(3 * sizeof(ulong))..]) is not (<= WireLimits.MaximumUserMessage and var length))
        {
            return false;
        }

        header = new DirectHeader(
            BinaryPrimitives.ReadUInt64BigEndian(bytes),
            BinaryPrimitives.ReadUInt64BigEndian(bytes[sizeof(ulong)..]),
            BinaryPrimitives.ReadUInt64BigEndian(bytes[(2 * sizeof(ulong))..]),
            (int)length);
        return true;
    }

    /// <summary>Encodes the header into at least <see cref="Length"/> bytes.</summary>
    public void Write(Span<byte> bytes)
    {
        BinaryPrimitives.WriteUInt64BigEndian(bytes, To);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[sizeof(ulong)..], From);
        BinaryPrimitives.WriteUInt64BigEndian(bytes[(2 * sizeof(ulong))..], Number);
        BinaryPrimitives.WriteUInt32BigEndian(bytes[(3 * sizeof(ulong))..], (uint)MessageLength);
    }

    /// <summary>Encodes the header as the start of a message, with its type byte.</summary>
    public void Write(IBufferWriter<byte> output)
    {
        Span<byte> bytes = output.GetSpan(1 + Length);
        bytes[0] = (byte)MessageType.Direct;
        Write(bytes[1..]);
        output.Advance(1 + Length);
    }
}

/// <summary>The header of an application message on a stream. In a packet there is no header: the rest is the message.</summary>
/// <param name="Length">The length of the message that follows in bytes, 0 to <see cref="WireLimits.MaximumUserMessage"/>.</param>
internal record struct UserMessageHeader(int Length) : IFields
{
    public int Length = Length;

    /// <summary>A hash of the sender's name. An extension of this library; others ignore it.</summary>
    public uint? Sender;

    /// <summary>Whether the sender takes an ack with <see cref="AckMessage.WaitedMilliseconds"/>. An extension of this library.</summary>
    public bool AsksWait;

    /// <summary>Whether the sender takes an ack with <see cref="AckMessage.Share"/>. An extension of this library.</summary>
    public bool AsksShare;

    public static bool TryRead(ReadOnlyMemory<byte> body, out UserMessageHeader header) => FieldReader.TryRead(body.Span, out header, out _);

    public bool TryReadField(ReadOnlySpan<byte> key, scoped ref FieldReader reader) =>
        key.SequenceEqual("UserMsgLen"u8) ? reader.TryReadCount(WireLimits.MaximumUserMessage, out Length)
        : key.SequenceEqual("Sender"u8) ? reader.TryReadOptional(out Sender)
        : key.SequenceEqual("Wait"u8) ? reader.TryReadBoolean(out AsksWait)
        : key.SequenceEqual("Share"u8) ? reader.TryReadBoolean(out AsksShare)
        : reader.TrySkip();

    /// <summary>Encodes a header. The message must follow.</summary>
    public static void Write(IBufferWriter<byte> output, int length, uint? sender = null, bool asksWait = false, bool asksShare = false)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(length, WireLimits.MaximumUserMessage);
        var writer = FieldWriter.Start(output, MessageType.User, (sender is null ? 1 : 2) + (asksWait ? 1 : 0) + (asksShare ? 1 : 0));
        if (sender is { } hash)
        {
            writer.Write("Sender"u8, hash);
        }

        if (asksShare)
        {
            writer.Write("Share"u8, true);
        }

        writer.WriteCount("UserMsgLen"u8, length);
        if (asksWait)
        {
            writer.Write("Wait"u8, true);
        }

        writer.Flush();
    }
}

/// <summary>
/// A broadcast with a number, so that each receiver accepts it only once, however often it arrives. The number is in front of the message, in
/// an ack that no ping waits for. Peers that run memberlist ignore it.
/// </summary>
internal static class NumberedBroadcast
{
    /// <summary>The number of bytes that the number adds to the message: the type, count and two lengths of a compound, and the ack.</summary>
    public const int Overhead = 2 + (2 * sizeof(ushort)) + AckLength;

    private const int AckLength = 6 + sizeof(ulong);

    /// <summary>An ack whose only field is the number: a map of one, its key, and 8 bytes.</summary>
    private static ReadOnlySpan<byte> AckStart => [(byte)MessageType.Ack, 0x81, 0xa2, (byte)'I', (byte)'d', 0xa8];

    /// <summary>
    /// Writes the header of the compound and the ack with the number into the <see cref="Overhead"/> free bytes in front of a message.
    /// </summary>
    public static void WriteStart(Span<byte> broadcast, ulong number)
    {
        broadcast[0] = (byte)MessageType.Compound;
        broadcast[1] = 2;
        BinaryPrimitives.WriteUInt16BigEndian(broadcast[2..], AckLength);
        BinaryPrimitives.WriteUInt16BigEndian(broadcast[4..], (ushort)(broadcast.Length - Overhead));
        AckStart.CopyTo(broadcast[6..]);
        BinaryPrimitives.WriteUInt64BigEndian(broadcast[(Overhead - sizeof(ulong))..], number);
    }

    /// <summary>Reads the number in front of a message, which is never 0. Other messages have none.</summary>
    public static bool TryReadNumber(MessageType type, ReadOnlySpan<byte> body, out ulong number)
    {
        number = 0;
        return type == MessageType.Ack
            && body.Length == AckLength - 1
            && body.StartsWith(AckStart[1..])
            && (number = BinaryPrimitives.ReadUInt64BigEndian(body[^sizeof(ulong)..])) != 0;
    }
}
