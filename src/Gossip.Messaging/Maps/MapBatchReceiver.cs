using Gossip.Messaging.Entries;
using Gossip.Messaging.Links;
using Gossip.Wire;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Reassembles the batches (of map entries, or of their timestamps or hashes) that one peer sends in pieces. It acknowledges each piece,
/// so that the peer's <see cref="MapSendWindow"/> has room for more.
/// </summary>
internal sealed class MapBatchReceiver(Connection connection, MapState map)
{
    /// <summary>
    /// The longest batch that is reassembled, in bytes. It leaves room for the largest value, because a batch that is longer than one
    /// piece has a single item: an entry, or the timestamps of one bucket.
    /// </summary>
    private const int MaximumBatchLength = MapEntry.MaximumValueLength + MapSendWindow.PieceLength;

    private readonly MapWriter _received = new();

    /// <summary>Whether the buffer holds a complete batch that the caller has already got. The next piece then clears the buffer.</summary>
    private bool _isBatchTaken;

    /// <summary>Adds a received piece to the batch that is being reassembled, and gives the length of the piece's payload.</summary>
    /// <returns>The batch if this was its last piece, otherwise an empty span. Valid until the next piece.</returns>
    public ReadOnlySpan<byte> Assemble(ref MapReader piece, out int length)
    {
        bool hasMore = piece.ReadByte() != 0;
        length = piece.Rest.Length;
        if (_isBatchTaken)
        {
            _received.Clear();
            _isBatchTaken = false;
        }

        if (!hasMore && _received.Length == 0)
        {
            return piece.Rest;
        }

        if (_received.Length + length > MaximumBatchLength)
        {
            throw new WireException("A batch of a map is too long.");
        }

        _received.Write(piece.Rest);
        _isBatchTaken = !hasMore;
        return hasMore ? [] : _received.Written.Span;
    }

    /// <summary>
    /// Sends the peer the acknowledgement of one piece: its length in bytes, and whether this copy has accepted all entries in it.
    /// </summary>
    public void Acknowledge(int length, bool hasAccepted)
    {
        MapWriter handled = MapWriter.Start(MapMessage.Handled, map.Name, (3 * map.Name.Length) + 10);
        handled.Write(length);
        handled.Write((byte)(hasAccepted ? 1 : 0));
        connection.Reply(map.Kind, handled.Written);
    }
}
