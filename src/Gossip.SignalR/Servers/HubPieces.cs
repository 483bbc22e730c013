namespace Gossip.SignalR.Servers;

/// <summary>Divides notices that are too long for one message of the messenger, and joins them again. A server sends one such notice at a time.</summary>
internal sealed class HubPieces(TimeProvider time)
{
    /// <summary>The length of a piece, in bytes.</summary>
    private const int PieceLength = 1 << 20;

    /// <summary>The maximum length of a notice, in bytes: room for the longest message in seven hub protocols.</summary>
    private const int MaximumLength = 1 << 30;

    /// <summary>How long pieces are kept when the next one does not come. The messenger does not send anything again after that.</summary>
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(30);

    private readonly Dictionary<string, Unfinished> _bySender = new(StringComparer.Ordinal);

    /// <summary>Divides a notice.</summary>
    /// <param name="number">Tells it from the other long notices of this server.</param>
    /// <param name="notice">Its bytes.</param>
    public static IEnumerable<HubNotice.Piece> Divide(long number, ReadOnlyMemory<byte> notice)
    {
        for (int offset = 0; offset < notice.Length; offset += PieceLength)
        {
            yield return new HubNotice.Piece(number, offset, notice.Length, notice.Slice(offset, Math.Min(PieceLength, notice.Length - offset)));
        }
    }

    /// <summary>Reads the next message of a server. One caller at a time.</summary>
    /// <returns>The notice that is complete with it; <see langword="null"/> if there is none, or if its kind is unknown.</returns>
    /// <exception cref="Exception">The bytes are malformed.</exception>
    public HubNotice? Read(string sender, ReadOnlyMemory<byte> message)
    {
        HubNotice? notice = HubNotice.Read(message);
        if (notice is HubNotice.Piece piece)
        {
            notice = Join(sender, piece) is { } whole ? HubNotice.Read(whole) : null;
        }

        foreach ((string other, Unfinished unfinished) in _bySender)
        {
            if (time.GetElapsedTime(unfinished.Heard) > s_patience)
            {
                _bySender.Remove(other);
            }
        }

        return notice;
    }

    private byte[]? Join(string sender, HubNotice.Piece piece)
    {
        if (piece.Length > MaximumLength || piece.Bytes.IsEmpty || (long)piece.Offset + piece.Bytes.Length > piece.Length)
        {
            throw new InvalidDataException($"A piece of {piece.Bytes.Length:N0} bytes at {piece.Offset:N0} is not part of a message of {piece.Length:N0}.");
        }

        _bySender.Remove(sender, out Unfinished? notice);
        notice = piece.Offset == 0 ? new Unfinished(piece.Number) : notice;
        if (notice is null || notice.Number != piece.Number || notice.Length != piece.Offset)
        {
            return null; // this server subscribed after the first piece, or was told that it has missed one
        }

        notice.Add(piece.Bytes, time.GetTimestamp());
        if (notice.Length == piece.Length)
        {
            return notice.ToArray();
        }

        _bySender[sender] = notice;
        return null;
    }

    private sealed class Unfinished(long number)
    {
        private readonly List<ReadOnlyMemory<byte>> _pieces = [];

        public long Number => number;

        public int Length { get; private set; }

        public long Heard { get; private set; }

        public void Add(ReadOnlyMemory<byte> piece, long now)
        {
            _pieces.Add(piece);
            (Length, Heard) = (Length + piece.Length, now);
        }

        public byte[] ToArray()
        {
            byte[] whole = new byte[Length];
            Memory<byte> rest = whole;
            foreach (ReadOnlyMemory<byte> piece in _pieces)
            {
                piece.CopyTo(rest);
                rest = rest[piece.Length..];
            }

            return whole;
        }
    }
}
