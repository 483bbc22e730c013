using System.Buffers.Binary;
using Gossip.Scheduling;

namespace Gossip.Messaging.Links;

/// <summary>
/// The messages that wait for one member. Publishers wait while it is more than half full, as long as the member takes a quarter of it in a
/// second. They go on without a slower member. Guarded by <see cref="PeerLink"/>.
/// </summary>
internal sealed class SendQueue(long maximumBytes, TimeProvider time)
{
    /// <summary>The length of what comes before each message: its length and its exchange.</summary>
    public const int HeaderLength = sizeof(int) + 1;

    /// <summary>The memory for a message that waits, besides its bytes.</summary>
    private const int Overhead = 96;

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly Queue<(ExchangeKind Kind, ReadOnlyMemory<byte> Message, RentedBytes? Rented)> _messages = new();
    private readonly List<TaskCompletionSource> _waiting = [];

    /// <summary>What is still to be sent of a long message.</summary>
    private ReadOnlyMemory<byte> _unsent;

    /// <summary>The bytes that were taken of the current quarter, and since when publishers need the rest.</summary>
    private long _taken;
    private long? _neededSince;
    private bool _isSlow;
    private bool _hasRefused;
    private bool _hasEnded;

    public long Bytes { get; private set; }

    public bool IsFull => Bytes > maximumBytes;

    /// <summary>Adds a message, even if there is no room. Does nothing after the end.</summary>
    public void Add(ExchangeKind kind, ReadOnlyMemory<byte> message, RentedBytes? rented = null, byte[]? trace = null)
    {
        if (trace is not null)
        {
            Add(ExchangeKind.Trace, trace);
        }

        if (!_hasEnded)
        {
            rented?.Share();
            _messages.Enqueue((kind, message, rented));
            Bytes += Overhead + message.Length + (rented?.Unused ?? 0);
        }
    }

    /// <inheritdoc cref="Connection.TrySend"/>
    public bool TryAdd(ExchangeKind kind, ReadOnlyMemory<byte> message, RentedBytes? rented, byte[]? trace)
    {
        _hasRefused |= IsFull;
        if (!_hasRefused)
        {
            Add(kind, message, rented, trace);
        }

        return !_hasRefused;
    }

    /// <summary>Returns how long a publisher should wait for room at most; zero if it should go on.</summary>
    /// <param name="hasWaited">Whether it has waited before. Then it may use the second half, so that new publishers cannot keep it out.</param>
    public TimeSpan TimeToWait(bool hasWaited)
    {
        if (Bytes <= (hasWaited ? maximumBytes : maximumBytes / 2))
        {
            return TimeSpan.Zero;
        }

        TimeSpan rest = Patience - time.GetElapsedTime(_neededSince ??= time.GetTimestamp());
        _isSlow |= rest < TimeSpan.FromMilliseconds(1); // timers count whole milliseconds
        return _isSlow ? TimeSpan.Zero : rest;
    }

    /// <summary>Returns what is completed when there is more room.</summary>
    public TaskCompletionSource AddWait()
    {
        _waiting.Add(Completions.New());
        return _waiting[^1];
    }

    /// <summary>Moves the next messages into a frame.</summary>
    /// <returns>The number of bytes, and whether there is more room now after a message was refused.</returns>
    public (int Length, bool HasDrained) Take(Span<byte> frame)
    {
        long before = Bytes;
        int length = Write(frame);
        _taken += before - Bytes;
        if (_taken >= maximumBytes / 4)
        {
            // A member that was slow has to do clearly better, or publishers would wait for it again and again.
            _isSlow &= _neededSince is not { } since || time.GetElapsedTime(since) > Patience / 2;
            (_taken, _neededSince) = (0, _isSlow ? time.GetTimestamp() : null);
        }
        else if (Bytes > maximumBytes / 2)
        {
            return (length, false);
        }
        else if (before == 0)
        {
            (_isSlow, _neededSince) = (false, null);
        }

        EndWaits();
        (bool hasDrained, _hasRefused) = (_hasRefused, false);
        return (length, hasDrained);
    }

    /// <summary>Drops what waits, and all that is added later.</summary>
    public void End()
    {
        (_hasEnded, _unsent, Bytes) = (true, default, 0);
        _messages.Clear();
        EndWaits();
    }

    private int Write(Span<byte> frame)
    {
        int length = WriteUnsent(frame);

        // Only the first message of a frame is divided, so the receiver copies no short ones.
        while (_messages.TryPeek(out (ExchangeKind Kind, ReadOnlyMemory<byte> Message, RentedBytes? Rented) next)
            && (length == 0 || HeaderLength + next.Message.Length <= frame.Length - length))
        {
            _unsent = _messages.Dequeue().Message;
            Bytes -= Overhead + (next.Rented?.Unused ?? 0);
            BinaryPrimitives.WriteInt32LittleEndian(frame[length..], next.Message.Length);
            frame[length + sizeof(int)] = (byte)next.Kind;
            length += HeaderLength;
            length += WriteUnsent(frame[length..]);
            if (_unsent.IsEmpty)
            {
                next.Rented?.Release();
            }
        }

        return length;
    }

    private int WriteUnsent(Span<byte> frame)
    {
        int count = Math.Min(_unsent.Length, frame.Length);
        _unsent.Span[..count].CopyTo(frame);
        _unsent = count == _unsent.Length ? default : _unsent[count..];
        Bytes -= count;
        return count;
    }

    private void EndWaits()
    {
        _waiting.ForEach(waiting => waiting.TrySetResult());
        _waiting.Clear();
    }
}
