using System.Diagnostics.CodeAnalysis;
using System.Text;
using System.Text.Unicode;
using Gossip.Scheduling;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip;

/// <summary>
/// Reads and writes the header with a cluster's <see cref="GossipOptions.Label"/>, for programs that route packets and connections by it.
/// The header is never encrypted. A node that gets its traffic without the header needs <see cref="GossipOptions.SkipInboundLabelCheck"/>.
/// </summary>
public static class LabelHeader
{
    /// <summary>Returns a packet with a header in front of it.</summary>
    /// <param name="packet">The packet without a header; copied.</param>
    /// <param name="label">At most 255 bytes of UTF-8. An empty label has no header.</param>
    /// <returns>The header and the packet.</returns>
    /// <exception cref="ArgumentException"><paramref name="label"/> is too long.</exception>
    public static byte[] AddToPacket(ReadOnlySpan<byte> packet, string label) => [.. Encode(label), .. packet];

    /// <summary>Splits a packet into its label and the rest.</summary>
    /// <param name="packet">The packet as it has arrived.</param>
    /// <param name="label">The label; empty if the packet has no header.</param>
    /// <param name="rest">The part of <paramref name="packet"/> after the header.</param>
    /// <returns><see langword="false"/> if the header is incomplete, or its label is empty or not UTF-8.</returns>
    public static bool TryRemoveFromPacket(
        ReadOnlyMemory<byte> packet, [NotNullWhen(true)] out string? label, out ReadOnlyMemory<byte> rest)
    {
        bool isValid = LabelLayer.TryPeel(packet, out ReadOnlyMemory<byte> bytes, out rest) && Utf8.IsValid(bytes.Span);
        label = isValid ? Encoding.UTF8.GetString(bytes.Span) : null;
        return isValid;
    }

    /// <summary>Writes a header. Only the side that has opened a connection sends one, before anything else.</summary>
    /// <param name="stream">The connection.</param>
    /// <param name="label">At most 255 bytes of UTF-8. An empty label has no header.</param>
    /// <param name="cancellationToken">Cancels writing.</param>
    /// <returns>A task that completes when the header is written.</returns>
    /// <exception cref="ArgumentException"><paramref name="label"/> is too long.</exception>
    public static ValueTask AddToStreamAsync(Stream stream, string label, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(stream);
        return Encode(label) is { Length: > 0 } header ? stream.WriteAsync(header, cancellationToken) : ValueTask.CompletedTask;
    }

    /// <summary>
    /// Reads the header at the start of a connection that another node has opened. Waits until that node sends something.
    /// </summary>
    /// <param name="stream">The connection. If the call throws, the caller still has to dispose it.</param>
    /// <param name="cancellationToken">Cancels reading. Give it a time limit, because the other side may never send.</param>
    /// <returns>
    /// The label, which is empty if there is no header, and the stream to use in place of <paramref name="stream"/>. It continues after the
    /// header. Disposing it closes the connection.
    /// </returns>
    /// <exception cref="InvalidDataException">The header is incomplete, or its label is empty or not UTF-8.</exception>
    public static ValueTask<(string Label, Stream Stream)> RemoveFromStreamAsync(
        Stream stream, CancellationToken cancellationToken = default) =>
        CallerBoundary.Default.CallAsync(token => ReadLabelAsync(stream, token), cancellationToken);

    private static async ValueTask<(string Label, Stream Stream)> ReadLabelAsync(
        Stream stream, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(stream);
        byte[] header = new byte[LabelLayer.HeaderLength + byte.MaxValue];
        int read = await stream.ReadAsync(header.AsMemory(0, 1), cancellationToken);
        if (read == 0 || (MessageType)header[0] != MessageType.Label)
        {
            return ("", read == 0 ? stream : new PeekedStream(header[0], stream));
        }

        // The second byte is the length of the label, and zero until it has been read.
        for (int count = read; count > 0 && read < LabelLayer.HeaderLength + header[1]; read += count)
        {
            count = await stream.ReadAsync(header.AsMemory(read..(LabelLayer.HeaderLength + header[1])), cancellationToken);
        }

        return TryRemoveFromPacket(header.AsMemory(0, read), out string? label, out _)
            ? (label, stream)
            : throw new InvalidDataException("The connection begins with a label header that is incomplete, empty or not UTF-8.");
    }

    private static byte[] Encode(string label)
    {
        ArgumentNullException.ThrowIfNull(label);
        byte[] bytes = Encoding.UTF8.GetBytes(label);
        return bytes.Length <= byte.MaxValue
            ? LabelLayer.Encode(bytes)
            : throw new ArgumentException(
                $"The label has {bytes.Length} bytes of UTF-8. Use one of at most {byte.MaxValue}.", nameof(label));
    }
}
