using System.Buffers.Binary;
using System.Text;

namespace Gossip.Transports.Tls;

/// <summary>Specifies the type of a preamble.</summary>
internal enum TlsPreambleKind : byte
{
    /// <summary>The sender does not trust the peer. The text contains the reason.</summary>
    Refusal = 0,

    /// <summary>The connection is a link from its start, and carries only packets.</summary>
    Packets = 1,

    /// <summary>The connection is one stream.</summary>
    Stream = 2,

    /// <summary>The answer to <see cref="Packets"/> and <see cref="Stream"/>: the peer is accepted.</summary>
    Welcome = 3,
}

/// <summary>
/// The first bytes that each side sends within TLS: its name and the purpose of the connection, or why it refuses the other side. The format is:
/// version (one byte), kind (one), port on which the sender listens (two, big-endian), length of the text (two, big-endian), text in UTF-8.
/// </summary>
/// <param name="Kind">The purpose of the connection.</param>
/// <param name="Port">The port on which the sender listens, or 0 if it is not needed.</param>
/// <param name="Text">The sender's name, or the reason for a refusal.</param>
internal sealed record TlsPreamble(TlsPreambleKind Kind, ushort Port, string Text)
{
    /// <summary>In bytes. The same as the limit for member names.</summary>
    public const int LongestName = 255;

    private const byte Version = 2;
    private const int HeaderLength = 6;
    private const int LongestText = 512;

    public static async Task WriteAsync(Stream stream, TlsPreamble preamble, CancellationToken cancellationToken)
    {
        byte[] text = Encoding.UTF8.GetBytes(preamble.Text);
        ReadOnlySpan<byte> kept = text.AsSpan(0, Math.Min(text.Length, LongestText));
        byte[] bytes = new byte[HeaderLength + kept.Length];
        bytes[0] = Version;
        bytes[1] = (byte)preamble.Kind;
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(2), preamble.Port);
        BinaryPrimitives.WriteUInt16BigEndian(bytes.AsSpan(4), (ushort)kept.Length);
        kept.CopyTo(bytes.AsSpan(HeaderLength));
        await stream.WriteAsync(bytes, cancellationToken);
    }

    /// <exception cref="TlsFailureException">The peer sent something else, or nothing.</exception>
    public static async Task<TlsPreamble> ReadAsync(Stream stream, CancellationToken cancellationToken)
    {
        byte[] header = await ReadAsync(stream, HeaderLength, cancellationToken);
        int length = BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(4));
        if (header[0] != Version || header[1] > (byte)TlsPreambleKind.Welcome || length > LongestText)
        {
            throw new TlsFailureException(TlsFailure.NotSpoken, $"it uses another protocol within TLS (its first bytes are {Convert.ToHexString(header)})");
        }

        string text = Encoding.UTF8.GetString(await ReadAsync(stream, length, cancellationToken));
        return new TlsPreamble((TlsPreambleKind)header[1], BinaryPrimitives.ReadUInt16BigEndian(header.AsSpan(2)), text);
    }

    private static async Task<byte[]> ReadAsync(Stream stream, int length, CancellationToken cancellationToken)
    {
        byte[] bytes = new byte[length];
        for (int read = 0; read < length;)
        {
            int count = await stream.ReadAsync(bytes.AsMemory(read), cancellationToken);
            read += count > 0 ? count : throw new TlsFailureException(TlsFailure.HungUp, "it closed the connection before it identified itself");
        }

        return bytes;
    }
}
