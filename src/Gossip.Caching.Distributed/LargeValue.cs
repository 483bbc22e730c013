using System.Buffers.Binary;
using System.Globalization;

namespace Gossip.Caching.Distributed;

/// <summary>One write of a value that is too long for an entry. Its key holds this reference, and other entries hold its parts, which never change.</summary>
/// <param name="Id">Tells it from every other write.</param>
/// <param name="Length">In bytes.</param>
internal readonly record struct LargeValue(Guid Id, int Length)
{
    /// <summary>In bytes.</summary>
    public const int MaximumLength = 1 << 30;

    /// <summary>In bytes. A part fits into one message of a link, and other writes wait for no more than that.</summary>
    public const int PartLength = 250_000;

    private const string PartPrefix = $"{StoredKeys.Reserved}part1:";
    private const byte Format = 1;
    private const int IdLength = 16;
    private const int ReferenceLength = 1 + IdLength + sizeof(int);

    public int PartCount => (Length + PartLength - 1) / PartLength;

    /// <summary>The keys of the parts, in their order.</summary>
    public IEnumerable<string> PartKeys => Enumerable.Range(0, PartCount).Select(PartKey);

    /// <returns><see langword="null"/> for a format of a later version.</returns>
    public static LargeValue? Read(ReadOnlySpan<byte> reference) =>
        reference is [Format, ..] and { Length: ReferenceLength } && BinaryPrimitives.ReadInt32LittleEndian(reference[(1 + IdLength)..]) is > 0 and <= MaximumLength and int length
            ? new LargeValue(new Guid(reference.Slice(1, IdLength), bigEndian: true), length)
            : null;

    /// <summary>Returns the <see cref="Id"/> in the key of a part; <see langword="null"/> for any other key.</summary>
    public static Guid? IdOfPart(string key) =>
        key.StartsWith(PartPrefix, StringComparison.Ordinal) && key.Length > PartPrefix.Length + (2 * IdLength)
        && Guid.TryParseExact(key.AsSpan(PartPrefix.Length, 2 * IdLength), "N", out Guid id)
            ? id
            : null;

    /// <summary>Returns whether a key is that of a part other than the first.</summary>
    public static bool IsLaterPart(string key) => IdOfPart(key) is not null && !key.EndsWith(":0", StringComparison.Ordinal);

    public byte[] ToReference()
    {
        byte[] reference = new byte[ReferenceLength];
        reference[0] = Format;
        Id.ToByteArray(bigEndian: true).CopyTo(reference, 1);
        BinaryPrimitives.WriteInt32LittleEndian(reference.AsSpan(1 + IdLength), Length);
        return reference;
    }

    public string PartKey(int index) => string.Create(CultureInfo.InvariantCulture, $"{PartPrefix}{Id:N}:{index}");
}
