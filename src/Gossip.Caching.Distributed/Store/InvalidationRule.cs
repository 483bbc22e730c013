namespace Gossip.Caching.Distributed.Store;

/// <summary>
/// One entry of the store, whose change invalidates all copies in memory. An instance that writes without telling all others first
/// replaces it, which is called raising the epoch.
/// </summary>
/// <param name="Id">Differs each time.</param>
/// <param name="Author">The instance that has written it.</param>
internal readonly record struct InvalidationEpoch(Guid Id, Guid Author)
{
    private const byte Format = 1;
    private const int IdLength = 16;

    /// <returns><see langword="null"/> if the bytes are none.</returns>
    public static InvalidationEpoch? Read(ReadOnlySpan<byte> bytes) => bytes is [Format, ..] and { Length: 1 + (2 * IdLength) }
        ? new InvalidationEpoch(new Guid(bytes.Slice(1, IdLength), bigEndian: true), new Guid(bytes[^IdLength..], bigEndian: true))
        : null;

    public byte[] ToBytes() => [Format, .. Id.ToByteArray(bigEndian: true), .. Author.ToByteArray(bigEndian: true)];
}

/// <summary>
/// What an instance knows of the <see cref="InvalidationEpoch"/>, and what follows from that. Immutable, without I/O and clock. Times count
/// from any fixed moment.
/// </summary>
/// <remarks>
/// A copy is sealed only under an epoch that has stood for <see cref="Quiet"/>. It answers only while that epoch was seen within
/// <see cref="Lease"/>. So from a lease after an instance has raised a new epoch, no copy answers anywhere. And no copy is sealed from a
/// write or read that begins before the quiet time is over. In between, that instance may write to the store alone. It needs no link with
/// any other for that.
/// </remarks>
internal sealed record InvalidationRule
{
    public static readonly TimeSpan Lease = TimeSpan.FromSeconds(1);
    public static readonly TimeSpan Quiet = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan LongAgo = -TimeSpan.FromDays(1);

    public InvalidationEpoch Seen { get; private init; }

    /// <summary>Whether writes of which this memory is not told may have happened under the epoch. Only a new epoch ends that.</summary>
    public bool IsSpoiled { get; init; } = true;

    /// <summary>When the last call that showed the epoch began.</summary>
    public TimeSpan Checked { get; private init; } = LongAgo;

    /// <summary>
    /// From then on, no copy answers that was sealed by instances with which this one is not linked. Only if the epoch is not spoiled.
    /// </summary>
    public TimeSpan OwnFrom { get; private init; }

    /// <summary>When the last raise of this instance began.</summary>
    public TimeSpan Raised { get; private init; } = LongAgo;

    /// <summary>From then on, the unbroken series of raises keeps all copies from answering.</summary>
    public TimeSpan AloneFrom { get; private init; }

    /// <summary>The epoch under which copies may be sealed; <see langword="null"/> if there is none.</summary>
    public Guid? Seals => !IsSpoiled && Checked - FirstSeen >= Quiet ? Seen.Id : null;

    private TimeSpan FirstSeen { get; init; }

    private TimeSpan LeasedUntil { get; init; } = LongAgo;

    /// <summary>Returns whether no other epoch can have been raised over a lease ago.</summary>
    public bool IsLeased(TimeSpan now) => now < LeasedUntil;

    /// <summary>Returns the epoch under which copies answer; <see langword="null"/> if none does.</summary>
    public Guid? Answers(TimeSpan now) => !IsSpoiled && IsLeased(now) ? Seen.Id : null;

    /// <summary>A read of the store has returned an epoch.</summary>
    public InvalidationRule Saw(InvalidationEpoch epoch, TimeSpan began, TimeSpan ended)
    {
        InvalidationRule next = this with { Checked = began, LeasedUntil = began + Lease };
        return epoch == Seen ? next : next with { Seen = epoch, FirstSeen = ended, IsSpoiled = false, OwnFrom = FindOwnFrom(ended) };
    }

    /// <summary>This instance has written an epoch.</summary>
    public InvalidationRule Wrote(InvalidationEpoch epoch, TimeSpan began, TimeSpan ended) =>
        (this with { Raised = began, AloneFrom = FindAloneFrom(ended) }).Saw(epoch, began, ended);

    /// <summary>
    /// The store does not answer, and all other instances have seen the same epoch. None of them has raised one, so an unbroken lease goes
    /// on.
    /// </summary>
    public InvalidationRule Agreed(Guid epoch, TimeSpan began) =>
        epoch == Seen.Id && began < LeasedUntil && began + Lease > LeasedUntil ? this with { LeasedUntil = began + Lease } : this;

    /// <summary>Returns <see cref="OwnFrom"/> for a new epoch. Others seal copies only under an epoch that has become quiet.</summary>
    private TimeSpan FindOwnFrom(TimeSpan now)
    {
        bool hasMissedNoQuietEpoch = !IsSpoiled && now < Checked + Quiet;
        return hasMissedNoQuietEpoch ? OwnFrom : FindAloneFrom(now);
    }

    /// <summary>Copies answer for one more lease, unless this instance has raised epochs so often that none has become quiet.</summary>
    private TimeSpan FindAloneFrom(TimeSpan now) => now < Raised + Quiet ? AloneFrom : now + Lease;
}
