using Gossip.Messaging.Entries;
using Gossip.Messaging.Links;
using Gossip.Wire;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Sends batches to one linked member in pieces, and counts what that has handled. At most <see cref="Size"/> bytes are on their way, so a
/// large map does not hold up others and a slow member costs little memory.
/// </summary>
internal sealed class SendWindow(Connection connection, MapState map)
{
    /// <summary>In bytes. Longer batches are sent in pieces of this length.</summary>
    public const int PieceLength = 256 << 10;

    /// <summary>In bytes: a full second of a link with 10 Mbit/s, or 1 ms of data at 10 Gbit/s.</summary>
    public const int Size = 1 << 20;

    /// <summary>For each batch on its way: the bytes up to its end, and <see cref="SentOffers"/> after it.</summary>
    private readonly Queue<(long End, long Offer)> _unconfirmed = new();
    private ReadOnlyMemory<byte> _rest;
    private long _batchOffers;

    public long SentBytes { get; private set; }

    public long HandledBytes { get; private set; }

    /// <summary>The <see cref="MapContents.Offers"/> that the batches cover which were sent whole.</summary>
    public long SentOffers { get; private set; }

    /// <summary>The same for the batches that the member has handled.</summary>
    public long HandledOffers { get; private set; }

    /// <summary>Whether pieces of a batch are still to be sent.</summary>
    public bool HasPieces => !_rest.IsEmpty;

    public bool HasRoom => SentBytes - HandledBytes < Size;

    /// <summary>Takes the next batch, which must not change until its last piece is sent.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="offers">The <see cref="MapContents.Offers"/> that it covers, together with the earlier ones.</param>
    public void Begin(ReadOnlyMemory<byte> batch, long offers)
    {
        _rest = batch;
        _batchOffers = offers;
    }

    /// <summary>Sends the next piece of the batch.</summary>
    /// <param name="flushes">Whether the caller flushes the connection.</param>
    public void SendPiece(bool flushes)
    {
        int length = Math.Min(_rest.Length, PieceLength);
        MapWriter piece = MapWriter.Start(MapMessage.Piece, map.Name, length + (3 * map.Name.Length) + 6);
        piece.Write((byte)(length < _rest.Length ? 1 : 0));
        piece.Write(_rest.Span[..length]);
        _rest = _rest[length..];
        SentBytes += length;
        if (flushes)
        {
            connection.Queue(map.Kind, piece.Written);
        }
        else
        {
            map.Send(connection, piece.Written);
        }

        if (_rest.IsEmpty)
        {
            SentOffers = Math.Max(SentOffers, _batchOffers);
            _unconfirmed.Enqueue((SentBytes, SentOffers));
        }
    }

    /// <summary>Takes note that the member has handled this many bytes.</summary>
    public void Acknowledge(int length)
    {
        if (length < 0 || length > SentBytes - HandledBytes)
        {
            throw new WireException("More of a map was acknowledged than was sent.");
        }

        HandledBytes += length;
        while (_unconfirmed.TryPeek(out (long End, long Offer) batch) && batch.End <= HandledBytes)
        {
            HandledOffers = _unconfirmed.Dequeue().Offer;
        }
    }
}
