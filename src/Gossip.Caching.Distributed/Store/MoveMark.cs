namespace Gossip.Caching.Distributed.Store;

/// <summary>How far the latest move has come. The numbers are stored.</summary>
internal enum MovePhase : byte
{
    /// <summary>The store knows of no move.</summary>
    None = 0,

    /// <summary>The entries are being copied to memory. The store is still current, but the copy would miss a write.</summary>
    Leaving = 1,

    /// <summary>The entries are in memory. The store is out of date, and may be neither cleared nor marked so.</summary>
    Copied = 2,

    /// <summary>The entries are in memory. The store has been cleared, has the <see cref="StaleMark"/>, or never had them.</summary>
    Left = 3,

    /// <summary>They have been copied back.</summary>
    Returned = 4,
}

/// <summary>The value of the <see cref="MoveMarker"/>.</summary>
/// <param name="Phase">How far the move has come.</param>
/// <param name="Id">The same for a move out of the store and the return that follows it.</param>
internal sealed record MoveMark(MovePhase Phase, Guid Id)
{
    public static readonly MoveMark None = new(MovePhase.None, Guid.Empty);

    private const byte Format = 1;
    private const int Length = 18;

    public bool HasLeft => Phase is MovePhase.Copied or MovePhase.Left;

    public static MoveMark Read(ReadOnlySpan<byte> bytes) => bytes is [Format, >= 1 and <= 4, ..] and { Length: Length }
        ? new MoveMark((MovePhase)bytes[1], new Guid(bytes[2..], bigEndian: true))
        : None;

    public byte[] ToBytes() => [Format, (byte)Phase, .. Id.ToByteArray(bigEndian: true)];
}
