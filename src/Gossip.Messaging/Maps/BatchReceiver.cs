using Gossip.Messaging.Entries;
using Gossip.Messaging.Links;
using Gossip.Wire;

namespace Gossip.Messaging.Maps;

/// <summary>Joins the pieces that one linked member sends into batches, and confirms each to its <see cref="SendWindow"/>.</summary>
internal sealed class BatchReceiver(Connection connection, MapState map)
{
    /// <summary>In bytes. A batch is either this long at most, or has a single item: an entry, or the stamps of one bucket.</summary>
    private const int MaximumBatchLength = MapEntry.MaximumValueLength + SendWindow.PieceLength;

    private readonly MapWriter _received = new();

    /// <summary>Whether the received batch has been handled.</summary>
    private bool _isBatchTaken;

    /// <summary>Adds a piece to the batch that is being received.</summary>
    /// <returns>The batch if it is complete, otherwise nothing. Valid until the next piece.</returns>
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

    /// <summary>Tells the member that a piece has been handled.</summary>
    public void Confirm(int length, bool hasAccepted)
    {
        MapWriter handled = MapWriter.Start(MapMessage.Handled, map.Name, (3 * map.Name.Length) + 10);
        handled.Write(length);
        handled.Write((byte)(hasAccepted ? 1 : 0));
        connection.Reply(map.Kind, handled.Written);
    }
}
