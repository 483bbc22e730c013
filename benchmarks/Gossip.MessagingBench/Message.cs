using System.Buffers.Binary;

namespace Gossip.MessagingBench;

/// <summary>What is at the beginning of each message.</summary>
/// <param name="Sent">When it was published, by the clock that all processes of a machine share; 0 if its latency is not measured.</param>
/// <param name="IsLast">Whether it ends a phase.</param>
internal readonly record struct Message(long Sent, bool IsLast)
{
    public static Message Read(ReadOnlySpan<byte> bytes) => new(BinaryPrimitives.ReadInt64LittleEndian(bytes), bytes[sizeof(long)] != 0);

    public byte[] ToBytes(int length)
    {
        byte[] bytes = new byte[length];
        BinaryPrimitives.WriteInt64LittleEndian(bytes, Sent);
        bytes[sizeof(long)] = IsLast ? (byte)1 : (byte)0;
        return bytes;
    }
}
