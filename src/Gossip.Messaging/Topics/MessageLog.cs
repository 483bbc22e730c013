using Gossip.Messaging.Links;

namespace Gossip.Messaging.Topics;

/// <summary>
/// The latest messages that this node has published. A subscriber whose connection broke, or that fell behind, gets from here what it missed.
/// </summary>
/// <param name="maximumBytes">The number of bytes that the messages may take.</param>
/// <param name="time">The clock.</param>
internal sealed class MessageLog(long maximumBytes, TimeProvider time)
{
    /// <summary>The memory for a message besides its bytes.</summary>
    private const int Overhead = 96;

    private const int BlockLength = 256 << 10;

    /// <summary>
    /// Messages up to this length are copied into blocks that are used again. As arrays of their own, they would live long enough for the garbage
    /// collector to move them, which stops the process for milliseconds.
    /// </summary>
    public const int LongestCopied = BlockLength / 8;

    /// <summary>The full blocks, each with the position after its last message.</summary>
    private readonly Queue<(byte[] Bytes, long End)> _full = [];
    private byte[]? _spare;
    private byte[]? _block;
    private int _used;
    private LoggedMessage[] _messages = new LoggedMessage[64];
    private int _count;
    private long _bytes;

    /// <summary>The position of the oldest message that is kept. Positions only rise.</summary>
    public long Start { get; private set; }

    /// <summary>The position of the next message.</summary>
    public long End => Start + _count;

    public ref readonly LoggedMessage this[long position] => ref _messages[position & (_messages.Length - 1)];

    /// <summary>Returns the bytes of a message, which stay the same after it has left the log.</summary>
    public ReadOnlyMemory<byte> Read(long position) =>
        this[position].Message is { Length: > LongestCopied } own ? own : this[position].Message.ToArray();

    /// <summary>Adds a message.</summary>
    /// <returns>Its position.</returns>
    public long Add(LocalTopic topic, ulong number, ReadOnlyMemory<byte> message, long now, byte[]? trace = null)
    {
        if (_count == _messages.Length)
        {
            var larger = new LoggedMessage[2 * _count];
            for (long position = Start; position < End; position++)
            {
                larger[position & (larger.Length - 1)] = this[position];
            }

            _messages = larger;
        }

        long added = End;
        _messages[added & (_messages.Length - 1)] = new LoggedMessage(topic, number, Keep(message), now, trace);
        _count++;
        _bytes += Overhead + message.Length + (trace?.Length ?? 0);
        Trim(now);
        return added;
    }

    /// <summary>Removes what is too old or too much.</summary>
    public void Trim() => Trim(time.GetTimestamp());

    private void Trim(long now)
    {
        while (_count > 0)
        {
            ref LoggedMessage oldest = ref _messages[Start & (_messages.Length - 1)];
            if (_bytes <= maximumBytes && time.GetElapsedTime(oldest.Time, now) <= Peers.Patience)
            {
                return;
            }

            _bytes -= Overhead + oldest.Message.Length + (oldest.Trace?.Length ?? 0);
            oldest.Topic.Dropped = (Start, oldest.Number + 1);
            oldest = default;
            Start++;
            _count--;
            while (_full.Count > 0 && _full.Peek().End <= Start)
            {
                _spare = _full.Dequeue().Bytes;
            }
        }
    }

    private ReadOnlyMemory<byte> Keep(ReadOnlyMemory<byte> message)
    {
        if (message.Length > LongestCopied)
        {
            return message;
        }

        if (_block is null || _used + message.Length > BlockLength)
        {
            if (_block is not null)
            {
                _full.Enqueue((_block, End));
            }

            (_block, _spare, _used) = (_spare ?? GC.AllocateUninitializedArray<byte>(BlockLength), null, 0);
        }

        Memory<byte> kept = _block.AsMemory(_used, message.Length);
        message.CopyTo(kept);
        _used += message.Length;
        return kept;
    }
}

/// <summary>A message that was published.</summary>
/// <param name="Topic">Its topic.</param>
/// <param name="Number">Its number in the topic.</param>
/// <param name="Message">Its bytes, as they are sent. Valid only while it is in the log.</param>
/// <param name="Time">When it was published.</param>
/// <param name="Trace">Its trace context, if it has one.</param>
internal readonly record struct LoggedMessage(LocalTopic Topic, ulong Number, ReadOnlyMemory<byte> Message, long Time, byte[]? Trace);
