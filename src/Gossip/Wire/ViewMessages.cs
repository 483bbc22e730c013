using System.Buffers;
using System.Buffers.Binary;
using System.IO.Hashing;
using System.Text;

namespace Gossip.Wire;

/// <summary>What a node says of its view while many nodes join. It travels in an ack that no ping waits for, so memberlist ignores it.</summary>
/// <param name="Count">The number of its live members.</param>
/// <param name="Digest">The exclusive or of their <see cref="MemberHash"/>es.</param>
internal readonly record struct ViewSummary(uint Count, uint Digest)
{
    private const int Length = 2 * sizeof(uint);

    /// <summary>Reads the field "View" of an ack: count, digest, and the name of the node.</summary>
    public static bool TryRead(ReadOnlySpan<byte> field, out ViewSummary view, out ReadOnlySpan<byte> node)
    {
        bool isComplete = field.Length is > Length and <= Length + WireLimits.MaximumNameLength;
        view = isComplete ? new(BinaryPrimitives.ReadUInt32BigEndian(field), BinaryPrimitives.ReadUInt32BigEndian(field[sizeof(uint)..])) : default;
        node = isComplete ? field[Length..] : default;
        return isComplete;
    }

    /// <summary>Whether this view has members that another one lacks, as far as their summaries show.</summary>
    public bool IsAheadOf(ViewSummary other) => Count > other.Count || (Count == other.Count && Digest != other.Digest);

    public void Write(IBufferWriter<byte> output, string node)
    {
        Span<byte> field = stackalloc byte[Length + Encoding.UTF8.GetByteCount(node)];
        BinaryPrimitives.WriteUInt32BigEndian(field, Count);
        BinaryPrimitives.WriteUInt32BigEndian(field[sizeof(uint)..], Digest);
        Encoding.UTF8.GetBytes(node, field[Length..]);
        var writer = FieldWriter.Start(output, MessageType.Ack, 1);
        writer.Write("View"u8, field);
        writer.Flush();
    }
}

/// <summary>The members that a node knows, in four bytes each. It sends them to get only the others (<see cref="MessageType.CatchUp"/>).</summary>
/// <param name="Salt">Differs in each request, so that two members do not have the same hash twice.</param>
/// <param name="Hashes">The hashes, in rising order.</param>
internal readonly record struct KnownHashes(uint Salt, ReadOnlyMemory<byte> Hashes)
{
    /// <summary>The bytes of the salt and of the number of hashes.</summary>
    public const int HeaderLength = 2 * sizeof(uint);

    /// <returns>Whether the number of hashes is within <see cref="WireLimits.MaximumPushPullNodes"/>.</returns>
    public static bool TryReadHeader(ReadOnlySpan<byte> header, out uint salt, out int length)
    {
        salt = BinaryPrimitives.ReadUInt32BigEndian(header);
        uint count = BinaryPrimitives.ReadUInt32BigEndian(header[sizeof(uint)..]);
        length = count <= WireLimits.MaximumPushPullNodes ? (int)count * sizeof(uint) : -1;
        return length >= 0;
    }

    /// <summary>Encodes a whole request, with its type byte.</summary>
    public static void Write(IBufferWriter<byte> output, IReadOnlyList<Member> members, uint salt)
    {
        uint[] numbers = [salt, (uint)members.Count, .. members.Select(member => HashOf(member, salt))];
        numbers.AsSpan(2).Sort();
        int length = 1 + (numbers.Length * sizeof(uint));
        Span<byte> bytes = output.GetSpan(length);
        bytes[0] = (byte)MessageType.CatchUp;
        for (int i = 0; i < numbers.Length; i++)
        {
            BinaryPrimitives.WriteUInt32BigEndian(bytes[(1 + (i * sizeof(uint)))..], numbers[i]);
        }

        output.Advance(length);
    }

    /// <summary>Whether the node knows a member at this incarnation. Hashes that are out of order only make it get more members.</summary>
    public bool Contains(Member member)
    {
        uint wanted = HashOf(member, Salt);
        ReadOnlySpan<byte> rest = Hashes.Span;
        while (!rest.IsEmpty)
        {
            int middle = rest.Length / sizeof(uint) / 2 * sizeof(uint);
            uint hash = BinaryPrimitives.ReadUInt32BigEndian(rest[middle..]);
            if (hash == wanted)
            {
                return true;
            }

            rest = hash > wanted ? rest[..middle] : rest[(middle + sizeof(uint))..];
        }

        return false;
    }

    /// <summary>Salt and incarnation are part of the input. As the seed of XXH3, they would make names of up to three bytes collide.</summary>
    private static uint HashOf(Member member, uint salt)
    {
        Span<byte> prefix = stackalloc byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64BigEndian(prefix, ((ulong)salt << 32) | member.Incarnation);
        return MemberHash.Of(member.Name, prefix);
    }
}

/// <summary>The hash by which nodes compare their views: the lower half of XXH3 over a name in UTF-8.</summary>
internal static class MemberHash
{
    public static uint Of(string name, ReadOnlySpan<byte> prefix = default)
    {
        Span<byte> bytes = stackalloc byte[prefix.Length + Encoding.UTF8.GetByteCount(name)];
        prefix.CopyTo(bytes);
        Encoding.UTF8.GetBytes(name, bytes[prefix.Length..]);
        return (uint)XxHash3.HashToUInt64(bytes);
    }
}
