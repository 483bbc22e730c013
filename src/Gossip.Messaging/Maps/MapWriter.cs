using System.Buffers;
using System.Buffers.Binary;
using System.Text;

namespace Gossip.Messaging.Maps;

/// <summary>Writes what members tell each other about maps, and files. Numbers are little-endian; texts and values follow their length.</summary>
internal sealed class MapWriter(int capacity = 256)
{
    private readonly ArrayBufferWriter<byte> _output = new(capacity);

    public int Length => _output.WrittenCount;

    public ReadOnlyMemory<byte> Written => _output.WrittenMemory;

    /// <summary>Starts a message about a map.</summary>
    public static MapWriter Start(MapMessage message, string map, int capacity = 256)
    {
        var writer = new MapWriter(capacity);
        writer.Write((byte)message);
        writer.Write(map);
        return writer;
    }

    public void Write(byte value) => _output.Write([value]);

    public void Write(int value)
    {
        BinaryPrimitives.WriteInt32LittleEndian(_output.GetSpan(sizeof(int)), value);
        _output.Advance(sizeof(int));
    }

    public void Write(long value)
    {
        BinaryPrimitives.WriteInt64LittleEndian(_output.GetSpan(sizeof(long)), value);
        _output.Advance(sizeof(long));
    }

    public void Write(ulong value) => Write((long)value);

    public void Write(string text)
    {
        int length = Encoding.UTF8.GetByteCount(text);
        Write(length);
        _output.Advance(Encoding.UTF8.GetBytes(text, _output.GetSpan(length)));
    }

    public void Write(ReadOnlySpan<byte> bytes) => _output.Write(bytes);

    /// <summary>Writes a version of an entry.</summary>
    public void Write(MapEntry entry, bool isOwned)
    {
        Write((byte)((isOwned ? MapEntryFlags.Owned : 0) | (entry.IsRemoval ? MapEntryFlags.Removed : 0)));
        Write(entry.Key);
        Write(entry.Stamp.Time);
        Write(entry.Stamp.Writer);
        if (entry.Value is { } value)
        {
            Write(value.Length);
            Write(value);
        }
    }

    public void Clear() => _output.ResetWrittenCount();
}

/// <summary>The first byte of a message about a map. Its name follows.</summary>
internal enum MapMessage : byte
{
    /// <summary>The sender's <see cref="MapSummary"/>. Asks for <see cref="Same"/> or <see cref="Buckets"/>.</summary>
    Ask = 1,

    /// <summary>The sender's summary: it has what the receiver had when it asked, or compares later.</summary>
    Same = 2,

    /// <summary>The sender's summary: the receiver now has everything that the sender has.</summary>
    Complete = 3,

    /// <summary>The sender's summary and the hashes of its buckets. The receiver sends what differs.</summary>
    Buckets = 4,

    /// <summary>A part of a batch, which the receiver acknowledges.</summary>
    Piece = 5,

    /// <summary>A piece has been handled: its length, and whether all its entries were accepted.</summary>
    Handled = 6,

    /// <summary>The entries that the sender lacks, or has in an older version.</summary>
    Want = 7,

    /// <summary>The sender lacks entries that the receiver owns.</summary>
    WantOwned = 8,

    /// <summary>Like <see cref="Buckets"/>, from a new copy that compares with no other member until it gets <see cref="Complete"/>.</summary>
    Fetch = 9,
}

/// <summary>The first byte of a batch.</summary>
internal enum MapBatch : byte
{
    /// <summary>Entries.</summary>
    Entries = 1,

    /// <summary>The stamps of all entries of some buckets.</summary>
    Stamps = 2,
}

[Flags]
internal enum MapEntryFlags : byte
{
    Owned = 1,
    Removed = 2,
}
