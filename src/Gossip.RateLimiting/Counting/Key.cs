using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace Gossip.RateLimiting.Counting;

/// <summary>What is counted: 128 bits of a hash. So a long key takes no more memory, and a client cannot choose one that shares another's count.</summary>
internal readonly record struct Key(ulong High, ulong Low)
{
    /// <summary>Counts with other periods cannot be added, so these are part of the key. The limit is not: a count outlives a change of it.</summary>
    public static Key Of(string text, Pace pace)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(text), hash);
        ulong kind = pace.Refill == Pace.Everything ? (ulong)pace.Segments + 1 : 0;
        return new Key(BinaryPrimitives.ReadUInt64LittleEndian(hash) ^ (ulong)pace.Period, BinaryPrimitives.ReadUInt64LittleEndian(hash[8..]) ^ kind);
    }

    /// <summary>Differs in each process, so that a client cannot choose keys that fill one bucket of a dictionary.</summary>
    public override int GetHashCode() => HashCode.Combine(High, Low);
}
