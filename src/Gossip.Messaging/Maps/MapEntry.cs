using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;

namespace Gossip.Messaging.Maps;

/// <summary>One version of an entry, or its removal. Immutable, apart from the value that readers share.</summary>
/// <param name="key">The key.</param>
/// <param name="stamp">When it was written.</param>
/// <param name="value">The serialized value, or <see langword="null"/> if the entry was removed.</param>
internal sealed class MapEntry(string key, Stamp stamp, byte[]? value)
{
    /// <summary>In bytes, as UTF-8.</summary>
    public const int MaximumKeyLength = 512;

    /// <summary>In bytes, serialized.</summary>
    public const int MaximumValueLength = 1 << 20;

    public string Key { get; } = key;

    public Stamp Stamp { get; } = stamp;

    public byte[]? Value { get; } = value;

    public bool IsRemoval => Value is null;

    /// <summary>The same on every member.</summary>
    public ulong KeyHash { get; } = HashKey(key);

    /// <summary>The bytes that count towards <see cref="ReplicatedMapOptions.MaximumBytes"/>.</summary>
    public long Size => Value is null ? 0 : Encoding.UTF8.GetByteCount(Key) + Value.Length;

    /// <summary>The number of the change that has brought this version to this member. Only for shared entries.</summary>
    public long Change { get; set; }

    /// <summary>The <see cref="MapClock.Age"/> at which this version was written here, or has arrived. Not known if it is from a file.</summary>
    public long? Arrival { get; set; }

    /// <summary>The value as an object, once it has been read.</summary>
    public object? Read { get; set; }

    /// <summary>Identifies this version.</summary>
    public ulong Hash()
    {
        Span<byte> bytes = stackalloc byte[24];
        BinaryPrimitives.WriteUInt64LittleEndian(bytes, KeyHash);
        BinaryPrimitives.WriteInt64LittleEndian(bytes[8..], Stamp.Time);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[16..], Stamp.Writer);
        return XxHash3.HashToUInt64(bytes);
    }

    public static ulong HashKey(string key)
    {
        Span<byte> bytes = stackalloc byte[MaximumKeyLength];
        return XxHash3.HashToUInt64(bytes[..Encoding.UTF8.GetBytes(key, bytes)]);
    }
}
