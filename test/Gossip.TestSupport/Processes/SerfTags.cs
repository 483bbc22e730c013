using System.Buffers;
using MessagePack;

namespace Gossip.TestSupport.Processes;

/// <summary>Serf's tags as it puts them into a member's metadata: the byte 0xff, then a MessagePack map from text to text.</summary>
internal static class SerfTags
{
    private const byte Magic = 0xff;

    /// <summary>Metadata that Serf shows as a tag.</summary>
    public static byte[] Encode(string key, string value)
    {
        var bytes = new ArrayBufferWriter<byte>();
        var writer = new MessagePackWriter(bytes) { OldSpec = true };
        writer.WriteMapHeader(1);
        writer.Write(key);
        writer.Write(value);
        writer.Flush();
        return [Magic, .. bytes.WrittenSpan];
    }
}
