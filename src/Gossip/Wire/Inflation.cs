using Gossip.Scheduling;

namespace Gossip.Wire;

/// <summary>
/// Inflates the compressed message of a stream. It is measured first, so that its memory is reserved once, and only for bytes that exist.
/// Both steps run beside the strand if the message or its result is long: a few bytes can inflate to megabytes.
/// </summary>
internal static class Inflation
{
    private const int LongInput = Aside.LongMessage / 8;

    /// <returns>The length of the result.</returns>
    /// <exception cref="WireException">The message is malformed, or inflates to too much.</exception>
    public static ValueTask<int> MeasureAsync(ReadOnlyMemory<byte> body) =>
        body.Length <= LongInput && Read(body).TryMeasure(Aside.LongMessage, out int length)
            ? ValueTask.FromResult(length)
            : Aside.CallAsync(() => Measure(body));

    /// <summary>Inflates a message whose result was measured.</summary>
    public static ValueTask<byte[]> InflateAsync(ReadOnlyMemory<byte> body, int length) =>
        body.Length <= LongInput && length <= Aside.LongMessage
            ? ValueTask.FromResult(Inflate(body, length))
            : Aside.CallAsync(() => Inflate(body, length));

    private static int Measure(ReadOnlyMemory<byte> body)
    {
        CompressedMessage message = Read(body);
        if (message.TryMeasure(WireLimits.MaximumInflatedStream, out int length))
        {
            return length;
        }

        string form = message.Compression == Compression.Brotli ? "Brotli with a window of up to 18 bits" : "LZW";
        throw new WireException(
            $"The compressed message is not {form}, or inflates to more than {WireLimits.MaximumInflatedStream:N0} bytes.");
    }

    private static byte[] Inflate(ReadOnlyMemory<byte> body, int length)
    {
        byte[] inflated = GC.AllocateUninitializedArray<byte>(length);
        return Read(body).TryInflate(inflated) ? inflated : throw Malformed();
    }

    private static CompressedMessage Read(ReadOnlyMemory<byte> body) =>
        CompressedMessage.TryRead(body, out CompressedMessage message) ? message : throw Malformed();

    private static WireException Malformed() => new("The compressed message is malformed.");
}
