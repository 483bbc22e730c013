using System.Buffers;
using System.Net;
using Gossip.Wire;

namespace Gossip.InteropTests.Differential;

/// <summary>Encodes the steps, and decodes what the nodes send. Both nodes get the same bytes.</summary>
internal static class WireFormat
{
    public static byte[] Encode(Update update) => update.Carrier == Carrier.Packet
        ? EncodePacket(update.Entry, update.Accuser)
        : EncodePushPull([Cast.Observer, update.Entry], update.Carrier == Carrier.Join);

    public static byte[] EncodePushPull(Entry[] members, bool join)
    {
        var output = new ArrayBufferWriter<byte>();
        PushPullHeader.Write(output, members.Length, userStateLength: 0, join);
        foreach ((string name, MemberState state, uint incarnation, IPEndPoint at, byte[] metadata, MemberVersions? versions) in members)
        {
            PushPullNode.Write(output, name, at.Address.GetAddressBytes(), (ushort)at.Port, metadata, incarnation, state, versions);
        }

        return output.WrittenSpan.ToArray();
    }

    /// <returns>The members of a push/pull, or <see langword="null"/> if it is not complete yet.</returns>
    public static List<Entry>? DecodeState(ReadOnlyMemory<byte> answer)
    {
        Assert.That((MessageType)answer.Span[0], Is.EqualTo(MessageType.PushPull), () => Decoded.Text(answer.Span));
        if (!FieldReader.TryRead(answer.Span[1..], out PushPullHeader header, out int length))
        {
            return null;
        }

        List<Entry> members = [];
        foreach (PushPullNode node in new PushPullNodeReader(answer[(1 + length)..], header.NodeCount))
        {
            // For a member without versions, memberlist writes zeros, and Gossip nil.
            MemberVersions? versions = node.Versions == default(MemberVersions) ? null : node.Versions;
            var address = new IPEndPoint(new IPAddress(node.Address), node.Port);
            members.Add(new Entry(Decoded.Text(node.Name), node.State, node.Incarnation, address, node.Metadata.ToArray(), versions));
        }

        return members.Count == header.NodeCount ? members : null;
    }

    /// <summary>Returns the membership updates in packets.</summary>
    public static List<string> DecodeGossip(IEnumerable<byte[]> packets)
    {
        var reader = new PacketReader(LayerSettings.Plain);
        var collector = new GossipCollector();
        foreach (byte[] packet in packets)
        {
            reader.Read(packet, collector);
        }

        return collector.Updates;
    }

    private static byte[] EncodePacket(Entry entry, string accuser)
    {
        var output = new ArrayBufferWriter<byte>();
        if (entry.State == MemberState.Alive)
        {
            byte[] address = entry.Address.Address.GetAddressBytes();
            AliveMessage.Write(output, entry.Incarnation, entry.Name, address, (ushort)entry.Address.Port, entry.Metadata, entry.Versions);
        }
        else
        {
            MessageType type = entry.State == MemberState.Suspect ? MessageType.Suspect : MessageType.Dead;
            AccusationMessage.Write(output, type, entry.Incarnation, entry.Name, accuser);
        }

        return output.WrittenSpan.ToArray();
    }

    private sealed class GossipCollector : IMessageHandler
    {
        public List<string> Updates { get; } = [];

        public void Handle(MessageType type, ReadOnlyMemory<byte> body)
        {
            if (type == MessageType.Alive)
            {
                Assert.That(AliveMessage.TryRead(body, out AliveMessage alive));
                var address = new IPEndPoint(new IPAddress(alive.Address), alive.Port);
                var member = new Entry(
                    Decoded.Text(alive.Node), MemberState.Alive, alive.Incarnation, address, alive.Metadata.ToArray(), alive.Versions);
                Updates.Add(Outcome.Alive(member));
            }
            else if (type is MessageType.Suspect or MessageType.Dead)
            {
                Assert.That(AccusationMessage.TryRead(body, out AccusationMessage accusation));
                Func<string, uint, string, string> describe = type == MessageType.Suspect ? Outcome.Suspect : Outcome.Dead;
                Updates.Add(describe(Decoded.Text(accusation.Node), accusation.Incarnation, Decoded.Text(accusation.From)));
            }
        }

        public void Drop(DropReason reason, int count = 1) => Assert.Fail($"A packet cannot be read: {reason}");
    }
}
