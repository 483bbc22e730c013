using System.Buffers;

namespace Gossip.Caching.Distributed;

/// <summary>The stored bytes that a read has found, in one piece or in parts.</summary>
internal readonly struct FoundValue
{
    private readonly ReadOnlyMemory<byte>? _whole;
    private readonly ReadOnlyMemory<byte>[]? _parts;

    public FoundValue(ReadOnlyMemory<byte> whole) => _whole = whole;

    public FoundValue(ReadOnlyMemory<byte>[] parts) => _parts = parts;

    public static FoundValue Miss => default;

    public byte[]? ToArray()
    {
        if (_parts is null)
        {
            return _whole?.ToArray();
        }

        byte[] bytes = new byte[_parts.Sum(part => part.Length)];
        Memory<byte> rest = bytes;
        foreach (ReadOnlyMemory<byte> part in _parts)
        {
            part.CopyTo(rest);
            rest = rest[part.Length..];
        }

        return bytes;
    }

    /// <returns>Whether there is a value.</returns>
    public bool CopyTo(IBufferWriter<byte> destination)
    {
        if (_whole is { } whole)
        {
            destination.Write(whole.Span);
        }

        foreach (ReadOnlyMemory<byte> part in _parts ?? [])
        {
            destination.Write(part.Span);
        }

        return _whole is not null || _parts is not null;
    }
}
