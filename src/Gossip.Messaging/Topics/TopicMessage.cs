using System.Buffers.Binary;
using System.Net;
using System.Text;
using Gossip.Wire;

namespace Gossip.Messaging.Topics;

/// <summary>What members tell each other about topics: an operation, a subject, and for most operations a number and bytes.</summary>
/// <remarks>Each property throws a <see cref="WireException"/> if the message does not have that part.</remarks>
internal readonly ref struct TopicMessage(ReadOnlySpan<byte> bytes)
{
    /// <summary>The length of the operation, the subject and the number.</summary>
    public const int HeaderLength = ShortLength + sizeof(ulong);

    /// <summary>The maximum length of a topic's name, in bytes of UTF-8.</summary>
    public const int MaximumNameLength = 512;

    private const int ShortLength = 1 + sizeof(ulong);

    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public TopicOperation Operation => (TopicOperation)AtLeast(ShortLength)[0];

    /// <summary>The ID of the topic, unless the operation says otherwise.</summary>
    public ulong Subject => BinaryPrimitives.ReadUInt64LittleEndian(AtLeast(ShortLength)[1..]);

    public ulong Number => BinaryPrimitives.ReadUInt64LittleEndian(AtLeast(HeaderLength)[ShortLength..]);

    public ReadOnlySpan<byte> Payload => AtLeast(HeaderLength)[HeaderLength..];

    /// <summary>The age of a subscription. The limit, a year, keeps timestamps in range.</summary>
    public TimeSpan Age => TimeSpan.FromMilliseconds(Math.Min(Subject, 365 * TimeSpan.MillisecondsPerDay));

    /// <summary>The topic of a subscription.</summary>
    public string Name => Payload.Length is > 0 and <= MaximumNameLength
        ? Encoding.UTF8.GetString(Payload)
        : throw new WireException($"The name of a topic has 1 to {MaximumNameLength} bytes, and not {Payload.Length}.");

    /// <summary>The publisher that is gone.</summary>
    public Member Member =>
        _bytes.Length <= ShortLength + (2 * WireLimits.MaximumNameLength)
        && Encoding.UTF8.GetString(AtLeast(ShortLength)[ShortLength..]).Split(' ', 2) is [var address, var name]
        && IPEndPoint.TryParse(address, out IPEndPoint? endPoint)
            ? new Member(name, endPoint, [], default, 0, MemberState.Failed)
            : throw new WireException("A message about a lost publisher must have its address and its name.");

    public static byte[] Subscribe(string name, TimeSpan age, ulong next) =>
        [.. Create(TopicOperation.Subscribe, (ulong)age.TotalMilliseconds, next), .. Encoding.UTF8.GetBytes(name)];

    public static byte[] Gone(Publisher publisher) =>
    [
        .. Create(TopicOperation.Gone, publisher.Instance).AsSpan(0, ShortLength),
        .. Encoding.UTF8.GetBytes($"{publisher.Member.EndPoint} {publisher.Member.Name}"),
    ];

    public static byte[] Create(TopicOperation operation, ulong subject = 0, ulong number = 0)
    {
        byte[] message = new byte[HeaderLength];
        WriteHeader(message, operation, subject, number);
        return message;
    }

    public static void WriteHeader(Span<byte> message, TopicOperation operation, ulong subject, ulong number)
    {
        message[0] = (byte)operation;
        BinaryPrimitives.WriteUInt64LittleEndian(message[1..], subject);
        BinaryPrimitives.WriteUInt64LittleEndian(message[ShortLength..], number);
    }

    private ReadOnlySpan<byte> AtLeast(int length) =>
        _bytes.Length >= length ? _bytes : throw new WireException($"A message about a topic has {_bytes.Length} bytes, and needs {length}.");
}

/// <summary>The first byte of a <see cref="TopicMessage"/>. Unknown ones are ignored.</summary>
internal enum TopicOperation : byte
{
    /// <summary>
    /// The sender subscribes to a topic: how many milliseconds ago that began, the number of the message that it expects next, or 0, and the name.
    /// </summary>
    Subscribe = 1,

    /// <summary>The sender subscribes no more.</summary>
    Unsubscribe = 2,

    /// <summary>The answer to each subscription: the number of its first message.</summary>
    Begin = 3,

    /// <summary>A message: its number and its bytes.</summary>
    Message = 4,

    /// <summary>Messages are lost: the number of the next one that can come.</summary>
    Reach = 5,

    /// <summary>The sender has lost a publisher that the receiver may not know: its instance, and "address name" as text.</summary>
    Gone = 7,

    /// <summary>Comes before <see cref="Begin"/>: the least age of the messages before the first one, in milliseconds.</summary>
    Earlier = 8,

    /// <summary>The sender has sent or reported everything that it has published so far.</summary>
    CaughtUp = 9,
}
