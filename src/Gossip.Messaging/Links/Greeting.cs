using System.Buffers;
using System.Buffers.Binary;
using Gossip.Wire;
using MessagePack;

namespace Gossip.Messaging.Links;

/// <summary>
/// The first message of a connection: the number 3, the instance, and a MessagePack array with the rest. The first version sends no array, and
/// ignores it. Later versions add to its end, so all of them work together.
/// </summary>
/// <param name="Instance">Identifies this run of the sender's messenger.</param>
/// <param name="Abilities">What the sender understands beyond the first version. It is sent nothing else.</param>
/// <param name="Age">How long the sender's messenger has run.</param>
/// <param name="Application">Its <see cref="MessengerOptions.Application"/>.</param>
internal sealed record Greeting(ulong Instance, Abilities Abilities, TimeSpan Age, string Application)
{
    public const Abilities OwnAbilities = Abilities.Traces | Abilities.Applications | Abilities.Expiry | Abilities.Leases | Abilities.Streams
        | Abilities.Saving | Abilities.ServiceRecords | Abilities.Stalls;

    /// <summary>Peers refuse any other number, so it never changes.</summary>
    private const byte Version = 3;

    private const int FixedLength = 1 + sizeof(ulong);

    /// <summary>In milliseconds. Older messengers count as this old, which keeps timestamps in range.</summary>
    private const ulong GreatestAge = 365 * TimeSpan.MillisecondsPerDay;

    /// <exception cref="WireException">The message is no greeting.</exception>
    public static Greeting Read(ReadOnlySpan<byte> message)
    {
        if (message.Length < FixedLength || BinaryPrimitives.ReadUInt64LittleEndian(message[1..]) is not (> 0 and var instance))
        {
            throw new WireException("The first message of a member is not a greeting.");
        }

        if (message[0] != Version)
        {
            throw new WireException($"The messenger of a member has version {message[0]} of the protocol, and this one has {Version}.");
        }

        try
        {
            var reader = new MessagePackReader(message[FixedLength..].ToArray());
            int count = reader.End ? 0 : reader.ReadArrayHeader();
            return new Greeting(
                instance,
                count > 0 ? (Abilities)reader.ReadUInt64() : Abilities.None,
                TimeSpan.FromMilliseconds(count > 1 ? Math.Min(reader.ReadUInt64(), GreatestAge) : 0),
                (count > 2 ? reader.ReadString() : null) ?? "");
        }
        catch (Exception exception)
        {
            // The reader throws several types, some of them undocumented.
            throw new WireException("The greeting of a member is malformed.", exception);
        }
    }

    public ReadOnlyMemory<byte> Write()
    {
        var output = new ArrayBufferWriter<byte>();
        Span<byte> start = output.GetSpan(FixedLength);
        start[0] = Version;
        BinaryPrimitives.WriteUInt64LittleEndian(start[1..], Instance);
        output.Advance(FixedLength);
        var writer = new MessagePackWriter(output);
        writer.WriteArrayHeader(3);
        writer.Write((ulong)Abilities);
        writer.Write((ulong)Age.TotalMilliseconds);
        writer.Write(Application);
        writer.Flush();
        return output.WrittenMemory;
    }
}

/// <summary>What a messenger understands beyond the first version. Unknown bits are ignored.</summary>
[Flags]
internal enum Abilities : ulong
{
    None = 0,

    /// <summary>It reads <see cref="ExchangeKind.Trace"/>.</summary>
    Traces = 1,

    /// <summary>It names its application, and keeps <see cref="MessageScope.Application"/> within it.</summary>
    Applications = 2,

    /// <summary>It reads entries of maps that expire, and the messages for confirmed writes.</summary>
    Expiry = 4,

    /// <summary>It reads <see cref="ExchangeKind.Leases"/>, <see cref="ExchangeKind.Guests"/> and the urgent streams of a link.</summary>
    Leases = 8,

    /// <summary>Its node accepts streams beside the link.</summary>
    Streams = 16,

    /// <summary>It reads <see cref="Entries.MapMessage.Saving"/>.</summary>
    Saving = 32,

    /// <summary>It reads what <c>ServingHistory</c> writes.</summary>
    ServiceRecords = 64,

    /// <summary>On its system, a reset proves nothing. See <see cref="ClosingErrors"/>.</summary>
    DoubtsResets = 128,

    /// <summary>It has <see cref="MessengerOptions.BehindProxy"/>.</summary>
    BehindProxy = 256,

    /// <summary>It excuses a peer only after a <see cref="Contact.MinPause"/>, and keeps its own vote in a shorter one.</summary>
    Stalls = 512,

    /// <summary>It has <see cref="GossipOptions.SeedsListAll"/>, and sends and reads <see cref="ExchangeKind.SeedCheck"/>.</summary>
    SeedCheck = 8192,
}
