using System.Buffers;
using System.IO.Compression;

namespace Gossip.Wire;

/// <summary>Brotli (RFC 7932) with a small window, so that a decoder needs little memory whatever its input says.</summary>
internal static class Brotli
{
    /// <summary>Several times as fast as <see cref="Lzw"/>, and its results are rarely longer.</summary>
    private const int Quality = 1;

    /// <summary>256 KiB. The encoder uses no smaller window at this quality.</summary>
    private const int WindowBits = 18;

    /// <summary>The bytes that are inflated at a time, and dropped, to measure a result.</summary>
    private const int PieceLength = 32 << 10;

    /// <summary>Compresses bytes.</summary>
    /// <returns>Whether the result fits.</returns>
    public static bool TryEncode(ReadOnlySpan<byte> input, Span<byte> output, out int written) =>
        BrotliEncoder.TryCompress(input, output, out written, Quality, WindowBits);

    /// <summary>Measures the result without keeping it, so that the caller can reserve exactly the memory that it needs.</summary>
    /// <returns>Whether the input is one whole stream with an allowed window, and the result not too long.</returns>
    public static bool TryMeasure(ReadOnlySpan<byte> input, int maximumLength, out int length)
    {
        length = 0;
        if (input.IsEmpty || HasLargerWindow(input[0]))
        {
            return false;
        }

        byte[] piece = Scratch<byte>.For(PieceLength).Rent(PieceLength);
        using var decoder = new BrotliDecoder();
        OperationStatus status;
        do
        {
            status = decoder.Decompress(input, piece, out int consumed, out int written);
            input = input[consumed..];
            length += written;
        }
        while (status == OperationStatus.DestinationTooSmall && length <= maximumLength);

        Scratch<byte>.For(PieceLength).Return(piece);
        return status == OperationStatus.Done && input.IsEmpty && length <= maximumLength;
    }

    /// <summary>Decompresses input that <see cref="TryMeasure"/> has accepted.</summary>
    /// <returns>Whether the result fits.</returns>
    public static bool TryDecode(ReadOnlySpan<byte> input, Span<byte> output, out int written) =>
        BrotliDecoder.TryDecompress(input, output, out written);

    /// <summary>RFC 7932 §9.1: after a set lowest bit, three bits are the window's minus 17. All other forms are smaller.</summary>
    private static bool HasLargerWindow(byte first) => (first & 1) == 1 && 17 + ((first >> 1) & 7) > WindowBits;
}
