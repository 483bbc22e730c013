using System.Buffers.Binary;
using System.Text;
using Gossip.Wire;

namespace Gossip.Messaging.Entries;

/// <summary>Reads what <see cref="MapWriter"/> wrote. Checks each length before it is used.</summary>
internal ref struct MapReader(ReadOnlySpan<byte> input)
{
    /// <summary>Throws for what is not valid Unicode.</summary>
    public static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    private ReadOnlySpan<byte> _rest = input;

    public readonly bool IsAtEnd => _rest.IsEmpty;

    public readonly ReadOnlySpan<byte> Rest => _rest;

    public byte ReadByte() => Take(1)[0];

    public int ReadInt32() => BinaryPrimitives.ReadInt32LittleEndian(Take(sizeof(int)));

    public long ReadInt64() => BinaryPrimitives.ReadInt64LittleEndian(Take(sizeof(long)));

    public ulong ReadUInt64() => (ulong)ReadInt64();

    /// <summary>Reads a time in ticks.</summary>
    public long ReadTime() => ReadInt64() is >= 0 and var time && time <= DateTime.MaxValue.Ticks
        ? time
        : throw new WireException("A time in a message about a map is out of range.");

    /// <summary>Reads the number of items that follow.</summary>
    /// <param name="size">The size of one item, in bytes.</param>
    public int ReadCount(int size) => ReadInt32() is >= 0 and var count && count <= _rest.Length / size
        ? count
        : throw new WireException("A message about a map counts more items than it has.");

    public int ReadBucket() => ReadInt32() is >= 0 and < SharedEntries.BucketCount and var bucket
        ? bucket
        : throw new WireException("A message about a map names an unknown bucket.");

    /// <summary>Reads a key, or the name of a map.</summary>
    public string ReadKey()
    {
        ReadOnlySpan<byte> bytes = Take(ReadLength(MapEntry.MaximumKeyLength));
        try
        {
            return StrictUtf8.GetString(bytes);
        }
        catch (DecoderFallbackException exception)
        {
            throw new WireException("A key of a map is not UTF-8.", exception);
        }
    }

    /// <summary>Reads a version. A renewal comes with an empty value.</summary>
    /// <param name="kind">What it is.</param>
    /// <param name="toOwnAge">Turns the time at which the writer wrote it into this member's <see cref="MapClock.Age"/>.</param>
    public MapEntry ReadEntry(out MapOffer kind, Func<long, long> toOwnAge)
    {
        var flags = (MapEntryFlags)ReadByte();
        kind = flags.HasFlag(MapEntryFlags.Owned) ? MapOffer.Owned : flags.HasFlag(MapEntryFlags.Renewal) ? MapOffer.Renewal : MapOffer.Shared;
        if (flags.HasFlag(MapEntryFlags.Expires) ? kind == MapOffer.Owned : kind == MapOffer.Renewal)
        {
            throw new WireException("An entry of a map has flags that do not go together.");
        }

        string key = ReadKey();
        var stamp = new Stamp(ReadTime(), ReadUInt64());
        byte[]? value = kind == MapOffer.Renewal ? [] : flags.HasFlag(MapEntryFlags.Removed) ? null : Take(ReadLength(MapEntry.MaximumValueLength)).ToArray();
        return flags.HasFlag(MapEntryFlags.Expires)
            ? new ExpiringEntry(key, stamp, value, ReadLifetime().From(toOwnAge(ReadTime())))
            {
                IsMarked = value is not null && flags.HasFlag(MapEntryFlags.Marked),
            }
            : new MapEntry(key, stamp, value);
    }

    private Lifetime ReadLifetime() => new(ReadTime(), ReadTime(), ReadTime(), new Renewal(ReadTime()));

    private int ReadLength(int maximum) => ReadInt32() is >= 0 and var length && length <= maximum
        ? length
        : throw new WireException($"A message about a map has a text or value of more than {maximum} bytes.");

    private ReadOnlySpan<byte> Take(int length)
    {
        if (length > _rest.Length)
        {
            throw new WireException("A message about a map ends too early.");
        }

        ReadOnlySpan<byte> taken = _rest[..length];
        _rest = _rest[length..];
        return taken;
    }
}
