using System.Buffers;
using System.Text;

namespace Gossip.Dashboard.Data;

/// <summary>A part of what the page shows. A newer one with the same key replaces it.</summary>
/// <param name="Key">What the part is about: its kind, and for a report the number of the member.</param>
/// <param name="Json">The content, without line breaks.</param>
/// <param name="Version">Higher than that of all parts that were published before.</param>
internal sealed record Part(PartKey Key, ReadOnlyMemory<byte> Json, long Version)
{
    /// <summary>Writes the part as a server-sent event.</summary>
    public void WriteEvent(IBufferWriter<byte> output)
    {
        Encoding.UTF8.GetBytes($"event: {Key.Kind}\ndata: ", output);
        output.Write(Json.Span);
        output.Write("\n\n"u8);
    }
}

/// <summary>What a part is about.</summary>
/// <param name="Kind">The name of the event: <c>status</c>, <c>members</c>, <c>events</c>, <c>jobs</c>, <c>sharing</c> or <c>report</c>.</param>
/// <param name="Member">The number of the member that a report is from.</param>
internal readonly record struct PartKey(string Kind, int Member = -1);
