using System.Buffers;
using System.IO.Compression;
using Gossip.Wire;

namespace Gossip.FuzzTests.Targets;

/// <summary>Brotli by itself, against the framework's stream. <see cref="StreamTargets"/> has it inside whole streams.</summary>
internal static class BrotliTargets
{
    private const int Room = 1 << 20;

    public static IEnumerable<FuzzTarget> All { get; } = [new("brotli", Inflate, Seeds)];

    /// <summary>The seeds as messages of the type "compressed".</summary>
    public static IEnumerable<byte[]> Messages()
    {
        foreach (byte[] seed in Seeds())
        {
            var message = new ArrayBufferWriter<byte>();
            CompressedMessage.Write(message, seed, Compression.Brotli);
            yield return message.WrittenSpan.ToArray();
        }
    }

    /// <summary>The most bytes that a valid message with Brotli, at any place of a stream, really inflates to.</summary>
    public static int InflatedLength(byte[] stream)
    {
        int most = 0;
        for (int at = 0; at < stream.Length; at++)
        {
            if (stream[at] != (byte)MessageType.Compressed || !CompressedMessage.TryRead(stream.AsMemory(at + 1), out var message))
            {
                continue;
            }

            if (message.Compression == Compression.Brotli && message.TryMeasure(WireLimits.MaximumInflatedStream, out int length))
            {
                most = Math.Max(most, length);
            }
        }

        return most;
    }

    private static IEnumerable<byte[]> Seeds()
    {
        var zeros = new ArrayBufferWriter<byte>();
        new UserMessageHeader(100_000).Write(zeros);
        zeros.Write(new byte[100_000]);
        return Vectors.OfKind("message", "stream").Where(bytes => bytes.Length < 1000).Append(zeros.WrittenSpan.ToArray()).Select(Encode);
    }

    private static void Inflate(byte[] data)
    {
        if (!Brotli.TryMeasure(data, Room, out int length))
        {
            return;
        }

        byte[] output = new byte[length];
        Promise.Holds(Brotli.TryDecode(data, output, out int written) && written == length, "It is as long as was measured");
        Promise.Holds(Brotli.TryMeasure(data, Room, length, out _, out byte[]? kept), "It is also accepted if it is kept");
        Promise.SameBytes(output, kept!, "What is kept is what it decodes to");
        Promise.Holds(length == 0 || !Brotli.TryMeasure(data, length - 1, out _), "A lower limit refuses it");
        Promise.Holds(!Brotli.TryMeasure(data.AsSpan(..^1), Room, out _), "Without its last byte it is refused");
        Promise.Holds(!Brotli.TryMeasure([.. data, 0], Room, out _), "With a further byte it is refused");

        using var reference = new BrotliStream(new MemoryStream(data), CompressionMode.Decompress);
        using var expected = new MemoryStream();
        reference.CopyTo(expected);
        Promise.SameBytes(output, expected.ToArray(), "It decodes as the framework's stream does");
        Promise.Holds(Brotli.TryMeasure(Encode(output), Room, out int again) && again == length, "What was encoded is accepted");
    }

    private static byte[] Encode(byte[] bytes)
    {
        byte[] room = new byte[(2 * bytes.Length) + 1024];
        Promise.Holds(Brotli.TryEncode(bytes, room, out int length), "Twice the room and some is enough");
        return room[..length];
    }
}
