using System.Globalization;
using System.Numerics;
using Gossip.Caching.Notices;

namespace Gossip.AspNetCore.MemoryCaching;

/// <summary>A key of the memory cache on the wire: one byte for its type, and its text. To the cache, 1, 1L and "1" differ.</summary>
internal static class MemoryKeys
{
    /// <summary>The byte is the index, so add further types only at the end.</summary>
    private static readonly KeyType[] Types =
    [
        Of<string>(), Of<Guid>(), Of<int>(), Of<long>(), Of<short>(), Of<sbyte>(), Of<uint>(), Of<ulong>(), Of<ushort>(), Of<byte>(),
        Of<decimal>(), Of<double>(), Of<float>(), Of<Half>(), Of<Int128>(), Of<UInt128>(), Of<nint>(), Of<nuint>(), Of<BigInteger>(),
    ];

    /// <returns>The bytes; <see langword="null"/> if a key of this type cannot travel.</returns>
    public static byte[]? Write(object key)
    {
        int index = Array.FindIndex(Types, known => known.Type == key.GetType());
        return index < 0 ? null : [(byte)index, .. NameFormat.Write(Convert.ToString(key, CultureInfo.InvariantCulture)!)];
    }

    /// <returns>The key; <see langword="null"/> if the bytes name none that this version knows.</returns>
    public static object? Read(byte[] bytes) =>
        bytes is [byte index, .. byte[] text] && index < Types.Length ? Types[index].Parse(NameFormat.Read(text)) : null;

    private static KeyType Of<T>()
        where T : IParsable<T> => new(typeof(T), text => T.TryParse(text, CultureInfo.InvariantCulture, out T? key) ? key : null);

    private sealed record KeyType(Type Type, Func<string, object?> Parse);
}
