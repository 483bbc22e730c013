using System.Buffers.Binary;
using System.Net;
using System.Text;
using Gossip.Messaging.Calls;
using Gossip.Messaging.Links;
using Gossip.Wire;

namespace Gossip.Messaging.Topics;

/// <summary>What members tell each other about topics: an operation, some numbers of 8 bytes each (little-endian), and then text or other bytes.</summary>
/// <remarks>Reading a part that the message does not have throws a <see cref="WireException"/>.</remarks>
internal readonly ref struct TopicMessage(ReadOnlySpan<byte> bytes)
{
    /// <summary>The length of what comes before the bytes of a <see cref="TopicOperation.Message"/>.</summary>
    public const int HeaderLength = 1 + (2 * sizeof(ulong));

    /// <summary>The maximum length of a topic's name, in bytes of UTF-8.</summary>
    public const int MaximumNameLength = MessengerGuard.MaximumNameLength;

    /// <summary>The maximum length of the address and the name of a member, in bytes of UTF-8.</summary>
    private const int LongestMember = 2048;

    private readonly ReadOnlySpan<byte> _bytes = bytes;

    public TopicOperation Operation => (TopicOperation)With(numbers: 0)[0];

    /// <summary>The publisher of <see cref="TopicOperation.Gone"/>.</summary>
    public Member Member =>
        After(1) is { Length: <= LongestMember } text && Encoding.UTF8.GetString(text).Split(' ', 2) is [var address, { Length: > 0 } name]
        && IPEndPoint.TryParse(address, out IPEndPoint? endPoint)
            ? new Member(name, endPoint, state: MemberState.Failed)
            : throw new WireException("A message about a lost publisher must have its address and its name.");

    /// <summary>One of the numbers.</summary>
    public ulong this[int index] => BinaryPrimitives.ReadUInt64LittleEndian(With(index + 1)[LengthOf(index)..]);

    public ReadOnlySpan<byte> After(int numbers) => With(numbers)[LengthOf(numbers)..];

    public string NameAfter(int numbers) => After(numbers) is { Length: > 0 and <= MaximumNameLength } name
        ? Encoding.UTF8.GetString(name)
        : throw new WireException($"The name of a topic has 1 to {MaximumNameLength} bytes, and not {After(numbers).Length}.");

    public static byte[] Gone(Peer publisher) => Create(TopicOperation.Gone, [publisher.Instance], $"{publisher.Member.EndPoint} {publisher.Member.Name}");

    public static byte[] Create(TopicOperation operation, ReadOnlySpan<ulong> numbers, string text = "")
    {
        byte[] message = new byte[LengthOf(numbers.Length) + Encoding.UTF8.GetByteCount(text)];
        WriteHeader(message, operation, numbers);
        Encoding.UTF8.GetBytes(text, message.AsSpan(LengthOf(numbers.Length)));
        return message;
    }

    public static void WriteHeader(Span<byte> message, TopicOperation operation, ReadOnlySpan<ulong> numbers)
    {
        message[0] = (byte)operation;
        for (int i = 0; i < numbers.Length; i++)
        {
            BinaryPrimitives.WriteUInt64LittleEndian(message[LengthOf(i)..], numbers[i]);
        }
    }

    private static int LengthOf(int numbers) => 1 + (numbers * sizeof(ulong));

    private ReadOnlySpan<byte> With(int numbers) =>
        _bytes.Length >= LengthOf(numbers) ? _bytes : throw new WireException($"A message about a topic has {_bytes.Length} bytes, and needs {LengthOf(numbers)}.");
}

/// <summary>The first byte of a <see cref="TopicMessage"/>. Unknown ones are ignored. Ages are in milliseconds.</summary>
internal enum TopicOperation : byte
{
    /// <summary>The sender subscribes: the ID of the subscription, the number of the message that it expects next or 0, its age, and the topic's name.</summary>
    Subscribe = 1,

    /// <summary>The sender subscribes no more: the topic's name.</summary>
    Unsubscribe = 2,

    /// <summary>
    /// The answer to a subscription: its ID, the sender's ID of the topic, the number of the first message, and the least age of the messages that
    /// are left out before it.
    /// </summary>
    Begin = 3,

    /// <summary>A message: the sender's ID of the topic, its number and its bytes.</summary>
    Message = 4,

    /// <summary>Messages are lost: the sender's ID of the topic, and the number of the next one that can come.</summary>
    Reach = 5,

    /// <summary>The sender has sent or reported everything that it has published so far.</summary>
    CaughtUp = 6,

    /// <summary>The sender has lost a publisher that the receiver may not know: its instance, and "address name" as text.</summary>
    Gone = 7,
}
