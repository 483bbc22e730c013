using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using Gossip.Wire;

namespace Gossip.TestSupport.Doubles;

/// <summary>Decodes any message into text that tests can compare, and encodes it again from what was decoded.</summary>
internal static class Decoded
{
    /// <summary>The fields under the names of the vectors, or nothing when the bytes are malformed.</summary>
    public static Dictionary<string, string>? Fields(ReadOnlyMemory<byte> message)
    {
        ReadOnlyMemory<byte> body = message[1..];
        switch ((MessageType)message.Span[0])
        {
            case MessageType.Ping:
                return PingMessage.TryRead(body, out var ping) ? new()
                {
                    ["SeqNo"] = $"{ping.SequenceNumber}", ["Node"] = Text(ping.Node), ["SourceAddr"] = Hex(ping.SourceAddress),
                    ["SourcePort"] = $"{ping.SourcePort}", ["SourceNode"] = Text(ping.SourceNode),
                } : null;
            case MessageType.IndirectPing:
                return PingMessage.TryRead(body, out var indirect) ? new()
                {
                    ["SeqNo"] = $"{indirect.SequenceNumber}", ["Node"] = Text(indirect.Node), ["Target"] = Hex(indirect.Target),
                    ["Port"] = $"{indirect.Port}", ["Nack"] = $"{indirect.WantsNack}", ["SourceAddr"] = Hex(indirect.SourceAddress),
                    ["SourcePort"] = $"{indirect.SourcePort}", ["SourceNode"] = Text(indirect.SourceNode),
                } : null;
            case MessageType.Ack:
                return AckMessage.TryRead(body, out var ack) ? new()
                {
                    ["SeqNo"] = $"{ack.SequenceNumber}", ["Payload"] = Hex(ack.Payload), ["PayloadIsNil"] = $"{IsNil(ack.Payload)}",
                } : null;
            case MessageType.Nack:
                return AckMessage.TryRead(body, out var nack) ? new() { ["SeqNo"] = $"{nack.SequenceNumber}" } : null;
            case MessageType.Error:
                return ErrorMessage.TryRead(body, out var error) ? new() { ["Error"] = Text(error.Error) } : null;
            case MessageType.Suspect or MessageType.Dead:
                return AccusationMessage.TryRead(body, out var accusation) ? new()
                {
                    ["Incarnation"] = $"{accusation.Incarnation}", ["Node"] = Text(accusation.Node), ["From"] = Text(accusation.From),
                } : null;
            case MessageType.Alive:
                return AliveMessage.TryRead(body, out var alive) ? new()
                {
                    ["Incarnation"] = $"{alive.Incarnation}", ["Node"] = Text(alive.Node), ["Addr"] = Hex(alive.Address),
                    ["Port"] = $"{alive.Port}", ["Meta"] = Hex(alive.Metadata), ["MetaIsNil"] = $"{IsNil(alive.Metadata)}",
                    ["Vsn"] = Versions(alive.Versions),
                } : null;
            case MessageType.Direct:
                return DirectHeader.TryRead(body.Span, out var direct) ? new()
                {
                    ["To"] = $"{direct.To}", ["From"] = $"{direct.From}", ["Number"] = $"{direct.Number}", ["Length"] = $"{direct.MessageLength}",
                } : null;
            default:
                throw new ArgumentException($"No message type {message.Span[0]}.");
        }
    }

    /// <summary>Encodes again what <see cref="Fields"/> decodes.</summary>
    public static byte[] Reencode(ReadOnlyMemory<byte> message)
    {
        var output = new ArrayBufferWriter<byte>();
        ReadOnlyMemory<byte> body = message[1..];
        switch ((MessageType)message.Span[0])
        {
            case MessageType.Ping when PingMessage.TryRead(body, out var m):
                PingMessage.Write(output, m.SequenceNumber, Text(m.Node), m.SourceAddress, m.SourcePort, Text(m.SourceNode));
                break;
            case MessageType.IndirectPing when PingMessage.TryRead(body, out var m):
                PingMessage.WriteIndirect(output, m.SequenceNumber, m.Target, m.Port, Text(m.Node), m.WantsNack, m.SourceAddress, m.SourcePort, Text(m.SourceNode));
                break;
            case MessageType.Ack when AckMessage.TryRead(body, out var m):
                AckMessage.Write(output, m.SequenceNumber, m.Payload);
                break;
            case MessageType.Nack when AckMessage.TryRead(body, out var m):
                AckMessage.WriteNack(output, m.SequenceNumber);
                break;
            case MessageType.Error when ErrorMessage.TryRead(body, out var m):
                ErrorMessage.Write(output, Text(m.Error));
                break;
            case MessageType.Suspect or MessageType.Dead when AccusationMessage.TryRead(body, out var m):
                AccusationMessage.Write(output, (MessageType)message.Span[0], m.Incarnation, Text(m.Node), Text(m.From));
                break;
            case MessageType.Alive when AliveMessage.TryRead(body, out var m):
                AliveMessage.Write(output, m.Incarnation, Text(m.Node), m.Address, m.Port, m.Metadata, m.Versions);
                break;
        }

        return output.WrittenSpan.ToArray();
    }

    public static string Text(ReadOnlySpan<byte> utf8) => Encoding.UTF8.GetString(utf8);

    public static string Hex(ReadOnlySpan<byte> bytes) => Convert.ToHexStringLower(bytes);

    public static bool IsNil(ReadOnlySpan<byte> span) => Unsafe.IsNullRef(ref MemoryMarshal.GetReference(span));

    public static string Versions(MemberVersions? versions) => versions is { } v
        ? Hex([v.ProtocolMinimum, v.ProtocolMaximum, v.Protocol, v.ApplicationMinimum, v.ApplicationMaximum, v.Application])
        : "";
}
