using Gossip.Messaging;

namespace Gossip.Caching.Distributed.Migration;

/// <summary>A write or a removal by an instance without the store, which no instance with the store has confirmed.</summary>
/// <param name="Key">The application's key.</param>
/// <param name="Age">The time since the latest such call for the key.</param>
/// <param name="TagTime">If it is <c>HybridCache</c>'s record of a removed tag, the time in that record; otherwise 0.</param>
internal readonly record struct LoneWrite(string Key, TimeSpan Age, long TagTime);

/// <summary>What the migrator asks of an instance without the store.</summary>
/// <param name="UsesStore">Whether the entries are in the store, so that the instance has to wait.</param>
/// <param name="Handled">The last <see cref="LoneWriteBatch"/> that has been dealt with, which the instance may forget.</param>
internal readonly record struct LoneWriteQuestion(bool UsesStore, Guid Handled)
{
    private const int Length = 17;

    /// <summary>The name ends in the version of both messages.</summary>
    public static Request<byte[], byte[]> RequestOf(Messenger messenger) =>
        messenger.Request<byte[], byte[]>("gossip: lone writes of the cache 1", MessageScope.Application);

    /// <exception cref="InvalidDataException">The bytes are no question.</exception>
    public static LoneWriteQuestion Read(ReadOnlySpan<byte> bytes) => bytes.Length == Length
        ? new LoneWriteQuestion(bytes[0] != 0, new Guid(bytes[1..]))
        : throw new InvalidDataException($"The question for lone writes has {bytes.Length} bytes, and not {Length}.");

    public byte[] ToBytes() => [UsesStore ? (byte)1 : (byte)0, .. Handled.ToByteArray()];
}

/// <summary>The answer to a <see cref="LoneWriteQuestion"/>. The instance offers each batch again until that has been handled.</summary>
/// <param name="Id">Identifies it.</param>
/// <param name="Writes">Some of the instance's lone writes.</param>
/// <param name="Forgotten">The age of the first lone write for which the instance had no room; <see langword="null"/> if none.</param>
internal sealed record LoneWriteBatch(Guid Id, IReadOnlyList<LoneWrite> Writes, TimeSpan? Forgotten)
{
    private const int IdLength = 16;

    public bool IsEmpty => Writes.Count == 0 && Forgotten is null;

    /// <exception cref="EndOfStreamException">The bytes are no batch.</exception>
    public static LoneWriteBatch Read(byte[] bytes)
    {
        using var stream = new MemoryStream(bytes);
        using var reader = new BinaryReader(stream);
        Span<byte> id = stackalloc byte[IdLength];
        stream.ReadExactly(id);
        long forgotten = reader.ReadInt64();
        List<LoneWrite> writes = [];
        while (stream.Position < stream.Length)
        {
            writes.Add(new LoneWrite(ReadKey(reader), new TimeSpan(reader.ReadInt64()), reader.ReadInt64()));
        }

        return new LoneWriteBatch(new Guid(id), writes, forgotten < 0 ? null : new TimeSpan(forgotten));
    }

    public byte[] ToBytes()
    {
        using var stream = new MemoryStream();
        using var writer = new BinaryWriter(stream);
        writer.Write(Id.ToByteArray());
        writer.Write(Forgotten?.Ticks ?? -1);
        foreach (LoneWrite write in Writes)
        {
            WriteKey(writer, write.Key);
            writer.Write(write.Age.Ticks);
            writer.Write(write.TagTime);
        }

        return stream.ToArray();
    }

    private static string ReadKey(BinaryReader reader)
    {
        int length = reader.ReadInt32();
        if (length < 0 || length > reader.BaseStream.Length - reader.BaseStream.Position)
        {
            throw new EndOfStreamException("A key is longer than its batch of lone writes.");
        }

        char[] key = new char[length];
        for (int i = 0; i < length; i++)
        {
            key[i] = (char)reader.ReadUInt16();
        }

        return new string(key);
    }

    /// <summary>Writes the code units, because a key need not be valid Unicode.</summary>
    private static void WriteKey(BinaryWriter writer, string key)
    {
        writer.Write(key.Length);
        foreach (char unit in key)
        {
            writer.Write((ushort)unit);
        }
    }
}
