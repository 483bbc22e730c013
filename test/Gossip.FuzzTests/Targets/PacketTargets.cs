using System.Buffers.Binary;
using System.IO.Hashing;
using Gossip.Wire;

namespace Gossip.FuzzTests.Targets;

/// <summary>
/// Whole packets through every layer. The work that a packet makes is bounded by its length and by what it may inflate to, nothing is
/// delivered twice, and reading it once more allocates nothing.
/// </summary>
internal static class PacketTargets
{
    private static readonly LayerSettings Open = new()
    {
        Label = CipherTargets.LabelBytes, SkipInboundLabelCheck = true, Keyring = CipherTargets.Ring, VerifyIncoming = false,
    };

    private static readonly LayerSettings Closed = new() { Label = CipherTargets.LabelBytes, Keyring = CipherTargets.Ring };

    public static IEnumerable<FuzzTarget> All { get; } =
    [
        new("packet", Plain, () => Vectors.OfKind("message", "compound", "crc", "compress").Where(bytes => bytes.Length < 2000)),
        new("packet-layers", Layered, () => [.. Vectors.OfKind("label", "encrypted", "packet").Select(Inbound), .. Vectors.OfKind("message", "compound").Select(Wrapped)]),
        new("packet-round-trip", RoundTrip, () => Vectors.OfKind("message", "compound").Select(bytes => (byte[])[0x1f, (byte)bytes.Length, .. bytes, .. bytes])),
    ];

    private static byte[] Inbound(byte[] bytes) => [0, .. bytes];

    private static byte[] Wrapped(byte[] bytes) => [7, .. bytes];

    public static void Plain(byte[] packet) => Read(packet, LayerSettings.Plain);

    /// <summary>The first byte says what to put around the rest, so that the fuzzer need not guess a checksum or a tag.</summary>
    private static void Layered(byte[] data)
    {
        if (data.Length < 2)
        {
            return;
        }

        byte flags = data[0];
        byte[] packet = data[1..];
        if ((flags & 1) != 0)
        {
            byte[] checksum = BitConverter.GetBytes(BinaryPrimitives.ReverseEndianness(Crc32.HashToUInt32(packet)));
            packet = [(byte)MessageType.Crc, .. checksum, .. packet];
        }

        if ((flags & 2) != 0)
        {
            packet = CipherTargets.Sealed(packet, (byte)((flags >> 3) & 1));
        }

        if ((flags & 4) != 0)
        {
            packet = [.. LabelLayer.Encode(CipherTargets.LabelBytes), .. packet];
        }

        Read(packet, Open);
        Read(packet, Closed);
    }

    /// <summary>The first byte says the layers, then each message follows its length.</summary>
    private static void RoundTrip(byte[] data)
    {
        if (data.Length == 0)
        {
            return;
        }

        byte flags = data[0];
        var settings = new LayerSettings
        {
            Label = (flags & 1) != 0 ? CipherTargets.LabelBytes : default,
            Keyring = (flags & 2) != 0 ? CipherTargets.Ring : null,
            EncryptionVersion = (byte)((flags >> 2) & 1),
        };
        var writer = new PacketWriter(1400, settings);
        writer.Begin(1400);
        var added = new List<byte[]>();
        for (int position = 1; position < data.Length;)
        {
            int length = Math.Min(data[position], data.Length - position - 1);
            byte[] message = [(byte)MessageType.User, .. data.AsSpan(position + 1, length)];
            if (message.Length > 1 && writer.TryAdd(message))
            {
                added.Add(message);
            }

            position += 1 + length;
        }

        if (added.Count == 0)
        {
            return;
        }

        byte[] packet = writer.Finish(new PacketLayers(Compress: (flags & 8) != 0, Crc: (flags & 16) != 0)).ToArray();
        Promise.Holds(packet.Length <= 1400, "A packet keeps its limit");
        var handler = new CollectingHandler();
        new PacketReader(settings).Read(packet, handler);
        Promise.Equal(handler.Drops, 0, "What was written is delivered");
        Promise.Equal(handler.Messages.Count, added.Count, "What was written is delivered");
        foreach ((byte[] read, byte[] written) in handler.Messages.Zip(added))
        {
            Promise.SameBytes(read, written, "What was written is delivered as it was");
        }
    }

    private static void Read(byte[] packet, LayerSettings settings)
    {
        var reader = new PacketReader(settings);
        var handler = new DecodingHandler();
        reader.Read(packet, handler);
        // The content of an encrypted packet is unknown.
        bool mayInflate = settings.Keyring is not null || packet.Contains((byte)MessageType.Compressed);
        int bytes = packet.Length + 1 + (mayInflate ? WireLimits.MaximumPacketLength : 0);
        Promise.Holds(handler.Bytes <= bytes, "No byte is delivered twice");
        Promise.Holds(handler.Calls <= bytes, "A packet makes no more work than its bytes");
        if (settings.Keyring is null)
        {
            Promise.AllocatesNothing(() => reader.Read(packet, handler));
        }
    }

    public sealed class CollectingHandler : IMessageHandler
    {
        public List<byte[]> Messages { get; } = [];

        public int Drops { get; private set; }

        public void Handle(MessageType type, ReadOnlyMemory<byte> body) => Messages.Add([(byte)type, .. body.Span]);

        public void Drop(DropReason reason, int count) => Drops += count;
    }

    /// <summary>Decodes what it is given, as a node does.</summary>
    private sealed class DecodingHandler : IMessageHandler
    {
        public long Bytes { get; private set; }

        public long Calls { get; private set; }

        public void Handle(MessageType type, ReadOnlyMemory<byte> body)
        {
            Calls++;
            Bytes += 1 + body.Length;
            _ = type switch
            {
                MessageType.Ping => PingMessage.TryRead(body, out _),
                MessageType.IndirectPing => PingMessage.TryRead(body, out _),
                MessageType.Ack => AckMessage.TryRead(body, out _),
                MessageType.Nack => AckMessage.TryRead(body, out _),
                MessageType.Alive => AliveMessage.TryRead(body, out _),
                MessageType.Suspect or MessageType.Dead => AccusationMessage.TryRead(body, out _),
                MessageType.Direct => DirectHeader.TryRead(body.Span, out _),
                MessageType.User => !body.IsEmpty,
                _ => throw new BrokenPromiseException($"A layer, {type}, is delivered as a message"),
            };
        }

        public void Drop(DropReason reason, int count) => Calls++;
    }
}
