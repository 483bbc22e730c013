using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Unicode;

namespace Gossip.Caching.Notices;

/// <summary>A key or a tag on the wire: UTF-8. A string with half of a surrogate pair has no such form, and travels as a marker and UTF-16.</summary>
internal static class NameFormat
{
    /// <summary>A byte that UTF-8 never contains.</summary>
    private const byte Marker = 0xFF;

    public static byte[] Write(string name)
    {
        byte[] bytes = new byte[Encoding.UTF8.GetByteCount(name)];
        return Utf8.FromUtf16(name, bytes, out _, out _, replaceInvalidSequences: false) == OperationStatus.Done
            ? bytes
            : [Marker, .. MemoryMarshal.AsBytes(name.AsSpan())];
    }

    public static string Read(byte[] bytes) =>
        bytes is [Marker, ..] ? new string(MemoryMarshal.Cast<byte, char>(bytes.AsSpan(1))) : Encoding.UTF8.GetString(bytes);
}
