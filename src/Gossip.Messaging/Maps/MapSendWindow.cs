using Gossip.Messaging.Entries;
using Gossip.Messaging.Links;
using Gossip.Wire;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Flow control for what a map sends to one peer. It splits each batch (of entries, timestamps or hashes) into pieces, and has room for
/// another piece only while fewer than <see cref="Size"/> bytes are unacknowledged. So a large map does not hold up others, and
/// a slow peer costs little memory.
/// </summary>
internal sealed class MapSendWindow(Connection connection, MapState map)
{
    /// <summary>The most bytes of a batch that one message carries. A longer batch is split into pieces of this length.</summary>
    public const int PieceLength = 256 << 10;

    /// <summary>
    /// The number of unacknowledged bytes at which sending to the peer pauses. It is about a second of data at 10 Mbit/s, or 1 ms at 10
    /// Gbit/s.
    /// </summary>
    public const int Size = 1 << 20;

    /// <summary>
    /// The batches that were sent but not yet acknowledged, the oldest first. Each has the total of bytes sent up to its end, and the
    /// sequence number of the latest local change that the peer will have with it.
    /// </summary>
    private readonly Queue<(long End, long Offer)> _unacknowledged = new();
    private ReadOnlyMemory<byte> _unsent;
    private long _batchSequence;

    public long SentBytes { get; private set; }

    public long AcknowledgedBytes { get; private set; }

    /// <summary>
    /// The sequence number (<see cref="MapContents.Offers"/>) up to which the map's local changes have been sent to the peer in
    /// complete batches.
    /// </summary>
    public long SentSequence { get; private set; }

    /// <summary>
    /// The sequence number (<see cref="MapContents.Offers"/>) up to which the peer has acknowledged the map's local changes.
    /// </summary>
    public long AcknowledgedSequence { get; private set; }

    /// <summary>Whether the current batch has bytes that are not sent yet. The next batch can begin only when it has none.</summary>
    public bool HasPieces => !_unsent.IsEmpty;

    public bool HasRoom => SentBytes - AcknowledgedBytes < Size;

    /// <summary>
    /// Sets the batch that <see cref="SendPiece"/> sends next. Its bytes are not copied, so they must not change until the last
    /// piece is sent.
    /// </summary>
    /// <param name="batch">The batch.</param>
    /// <param name="offers">The sequence number up to which this batch and the earlier ones contain all local changes.</param>
    public void Begin(ReadOnlyMemory<byte> batch, long offers)
    {
        _unsent = batch;
        _batchSequence = offers;
    }

    /// <summary>
    /// Sends the peer the next piece of the current batch, of at most <see cref="PieceLength"/> bytes, and counts it as
    /// unacknowledged.
    /// </summary>
    /// <param name="flushes">Whether the caller flushes the connection.</param>
    public void SendPiece(bool flushes)
    {
        int length = Math.Min(_unsent.Length, PieceLength);
        MapWriter piece = MapWriter.Start(MapMessage.Piece, map.Name, length + (3 * map.Name.Length) + 6);
        piece.Write((byte)(length < _unsent.Length ? 1 : 0));
        piece.Write(_unsent.Span[..length]);
        _unsent = _unsent[length..];
        SentBytes += length;
        if (flushes)
        {
            connection.Queue(map.Kind, piece.Written);
        }
        else
        {
            map.Send(connection, piece.Written);
        }

        if (_unsent.IsEmpty)
        {
            SentSequence = Math.Max(SentSequence, _batchSequence);
            _unacknowledged.Enqueue((SentBytes, SentSequence));
        }
    }

    /// <summary>
    /// Records that the peer has acknowledged this many more bytes. That frees room in the window, and advances
    /// <see cref="AcknowledgedSequence"/> past the batches that are now fully acknowledged.
    /// </summary>
    public void Acknowledge(int length)
    {
        if (length < 0 || length > SentBytes - AcknowledgedBytes)
        {
            throw new WireException("More of a map was acknowledged than was sent.");
        }

        AcknowledgedBytes += length;
        while (_unacknowledged.TryPeek(out (long End, long Offer) batch) && batch.End <= AcknowledgedBytes)
        {
            AcknowledgedSequence = _unacknowledged.Dequeue().Offer;
        }
    }
}
