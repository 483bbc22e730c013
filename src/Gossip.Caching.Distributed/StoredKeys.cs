using System.Buffers;
using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using System.Text.Unicode;
using Gossip.Messaging;

namespace Gossip.Caching.Distributed;

/// <summary>Turns the keys of an application, which can be any string, into keys of the map.</summary>
internal static class StoredKeys
{
    /// <summary>Begins the keys that the cache makes itself. U+FFFF is not a character, so it is in no ordinary text.</summary>
    public const string Reserved = "\uFFFFgossip:";

    private const string Hashed = $"{Reserved}key1:";

    /// <summary>Under this prefix, <c>HybridCache</c> stores the time at which a tag was removed.</summary>
    public const string RemovedTag = "__MSFT_HCT__";

    /// <summary>Returns the key itself, or its hash if it is too long, not valid Unicode, or reserved.</summary>
    public static string Of(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return ((key.Length <= ReplicatedMapOptions.MaximumKeyLength && Ascii.IsValid(key)) || Fits(key)) && !key.StartsWith(Reserved, StringComparison.Ordinal)
            ? key
            : $"{Hashed}{Hash(key)}";
    }

    /// <summary>Returns whether an entry may be the record of a removed tag. With a hashed key, only the value's length tells.</summary>
    public static bool IsRemovedTag(string storedKey, int valueLength) => storedKey.StartsWith(RemovedTag, StringComparison.Ordinal)
        || (valueLength == sizeof(long) && storedKey.StartsWith(Hashed, StringComparison.Ordinal));

    private static bool Fits(string key)
    {
        Span<byte> utf8 = stackalloc byte[ReplicatedMapOptions.MaximumKeyLength];
        return Utf8.FromUtf16(key, utf8, out _, out _, replaceInvalidSequences: false) == OperationStatus.Done;
    }

    /// <summary>Hashes the code units, because an encoder would make all halves of surrogate pairs the same.</summary>
    private static string Hash(string key)
    {
        byte[] units = new byte[key.Length * sizeof(char)];
        for (int i = 0; i < key.Length; i++)
        {
            BinaryPrimitives.WriteUInt16LittleEndian(units.AsSpan(i * sizeof(char)), key[i]);
        }

        return Convert.ToHexStringLower(SHA256.HashData(units));
    }
}
