using System.Buffers.Binary;
using Gossip.Wire;

namespace Gossip.Messaging.Links;

/// <summary>Takes the messages out of one stream of a link.</summary>
/// <param name="receive">Gets each message, which is valid only during the call.</param>
internal sealed class MessageAssembler(Action<ExchangeKind, ReadOnlySpan<byte>> receive)
{
    /// <summary>What has arrived of a long message, its whole length and its exchange.</summary>
    private (byte[] Bytes, int Count, int Length, ExchangeKind Kind)? _arriving;

    /// <exception cref="WireException">The bytes are malformed.</exception>
    public void Add(ReadOnlySpan<byte> bytes)
    {
        for (bytes = Collect(bytes); !bytes.IsEmpty;)
        {
            if (bytes.Length < SendQueue.HeaderLength || BinaryPrimitives.ReadInt32LittleEndian(bytes) is not (>= 0 and <= PeerLink.LongestMessage and var length))
            {
                throw new WireException($"A message between members has at most {PeerLink.LongestMessage:N0} bytes; this one claims another length.");
            }

            var kind = (ExchangeKind)bytes[sizeof(int)];
            bytes = bytes[SendQueue.HeaderLength..];
            if (length > bytes.Length)
            {
                _arriving = (bytes.ToArray(), bytes.Length, length, kind);
                break;
            }

            receive(kind, bytes[..length]);
            bytes = bytes[length..];
        }
    }

    /// <summary>Adds bytes to the long message that is arriving, if there is one.</summary>
    /// <returns>The bytes after that message.</returns>
    private ReadOnlySpan<byte> Collect(ReadOnlySpan<byte> bytes)
    {
        if (_arriving is not var (message, count, length, kind))
        {
            return bytes;
        }

        int taken = Math.Min(bytes.Length, length - count);
        if (count + taken > message.Length)
        {
            // The buffer grows with what has arrived, not with what was announced.
            Array.Resize(ref message, Math.Min(length, 2 * (count + taken)));
        }

        bytes[..taken].CopyTo(message.AsSpan(count));
        _arriving = count + taken < length ? (message, count + taken, length, kind) : null;
        if (_arriving is null)
        {
            receive(kind, message);
        }

        return bytes[taken..];
    }
}
