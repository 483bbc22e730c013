using System.Buffers.Binary;
using Gossip.Links;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Messaging.Links;

/// <summary>
/// Exchanges messages with one member over the node's link with it. Short messages that wait together go into one frame, and long ones take
/// several.
/// </summary>
internal sealed class PeerLink(Member member, Link link, LinkSettings settings, IReadOnlyDictionary<ExchangeKind, IExchange> exchanges)
    : Peer, ILinkProtocol
{
    /// <summary>The maximum length of a message with what an exchange adds, in bytes.</summary>
    public const int LongestMessage = (20 << 20) + (4 << 10);

    private const byte Version = 1;
    private const int HeaderLength = sizeof(int) + 1;

    /// <summary>The memory for a message that waits, besides its bytes.</summary>
    private const int Overhead = 96;

    /// <summary>How often <see cref="Beat"/> is called.</summary>
    public static readonly TimeSpan BetweenBeats = TimeSpan.FromSeconds(5);

    /// <summary>How long a link may be silent. Its members send something every <see cref="BetweenBeats"/>.</summary>
    private static readonly TimeSpan LongestSilence = 4 * BetweenBeats;

    /// <summary>How long a publisher waits for a member that does not keep up, before it leaves out messages for it.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Queue<(ExchangeKind Kind, ReadOnlyMemory<byte> Message, RentedBytes? Rented)> _queue = new();
    private readonly List<TaskCompletionSource> _waiting = [];

    /// <summary>What is still to be sent of a long message.</summary>
    private ReadOnlyMemory<byte> _unsent;

    /// <summary>What has arrived of a long message, its whole length and its exchange.</summary>
    private (byte[] Bytes, int Count, int Length, ExchangeKind Kind)? _arriving;
    private long _queued;
    private long _fullSince;
    private ulong _instance;
    private bool _isBehind;
    private bool _hasEnded;
    private bool _hasMessengerEnded;
    private volatile bool _isReady;
    private bool _hasWritten;
    private bool _closesWhenReady;
    private long _heard = settings.Time.GetTimestamp();

    public override Member Member => member;

    public override ulong Instance => _instance;

    public override bool IsOutdated => link.IsOutdated;

    public override bool HasClosed => _hasMessengerEnded && link.HasMemberClosed;

    public override bool HasLeft => link.HasMemberLeft;

    /// <summary>Whether the other side has a messenger, which has greeted this one.</summary>
    public bool IsGreeted => Volatile.Read(ref _instance) != 0;

    private bool IsFull => _queued > settings.MaximumQueuedBytes;

    public override void Send(ExchangeKind kind, ReadOnlyMemory<byte> message)
    {
        lock (_gate)
        {
            Enqueue(kind, message);
            if (_hasEnded || _queued <= 2 * settings.MaximumQueuedBytes + LongestMessage)
            {
                return;
            }

            _hasEnded = true;
        }

        // On another thread: this one may hold the lock of an exchange, which learns of the end.
        link.AbortAfter(TimeSpan.FromMilliseconds(1));
    }

    public override async ValueTask SendAsync(ExchangeKind kind, ReadOnlyMemory<byte> message, CancellationToken cancellationToken)
    {
        while (true)
        {
            TaskCompletionSource room = Completions.New();
            lock (_gate)
            {
                if (_hasEnded)
                {
                    return;
                }

                if (!IsFull)
                {
                    Enqueue(kind, message);
                    return;
                }

                AddWait(room);
            }

            await room.AwaitAsync(cancellationToken);
        }
    }

    public override bool TrySend(ExchangeKind kind, ReadOnlyMemory<byte> message, RentedBytes? rented = null)
    {
        lock (_gate)
        {
            if (_isBehind || IsFull)
            {
                _isBehind = true;
                return false;
            }

            Add(kind, message, rented);
            return true;
        }
    }

    public override void Flush(bool onThisThread) => link.Wake(onThisThread);

    public override Task WaitForRoomAsync(CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            if (!IsFull || _isBehind || _hasEnded)
            {
                return Task.CompletedTask;
            }

            if (_waiting.Count > 0 && settings.Time.GetElapsedTime(_fullSince) >= Patience)
            {
                // Those that waited before may have given up earlier.
                _isBehind = true;
                return Task.CompletedTask;
            }

            TaskCompletionSource room = Completions.New();
            AddWait(room);
            return WaitAsync(room, cancellationToken);
        }
    }

    /// <summary>Called once all exchanges of the other side have sent what comes first.</summary>
    public Action? Ready { get; init; }

    /// <summary>Exchanges messages until the link ends.</summary>
    /// <param name="cancellationToken">Ends the link.</param>
    public async Task RunAsync(CancellationToken cancellationToken)
    {
        using CancellationTokenRegistration registration = cancellationToken.UnsafeRegister(static link => ((Link)link!).Abort(), link);
        byte[] hello = new byte[1 + sizeof(ulong)];
        hello[0] = Version;
        BinaryPrimitives.WriteUInt64LittleEndian(hello.AsSpan(1), settings.Instance);
        Send(ExchangeKind.Hello, hello);
        link.Attach(this);
        await link.WaitForEndAsync(CancellationToken.None);
        lock (_gate)
        {
            _hasEnded = true;
            _queue.Clear();
            EndWaits();
        }

        if (IsGreeted)
        {
            foreach (IExchange exchange in exchanges.Values)
            {
                exchange.Lost(this);
            }
        }
    }

    /// <summary>
    /// Sends something if nothing was sent since the last call, and ends the link if the other side has long been silent: a member whose machine
    /// was lost and came back quickly does not say that its connections are gone.
    /// </summary>
    public void Beat()
    {
        if (!IsGreeted)
        {
            return;
        }

        if (settings.Time.GetElapsedTime(Volatile.Read(ref _heard)) > LongestSilence)
        {
            link.Abort();
            return;
        }

        lock (_gate)
        {
            if (!_hasWritten && _queue.Count == 0)
            {
                Enqueue(ExchangeKind.Hello, default);
            }

            _hasWritten = false;
        }
    }

    /// <summary>Sends what is queued, and then closes the link. A member without a messenger has nothing to read first.</summary>
    public void Close()
    {
        lock (_gate)
        {
            // A member that has the greeting would take an early end for a loss. The link is ready within a round trip.
            _closesWhenReady = !_isReady && (IsGreeted || _hasWritten);
            if (_closesWhenReady)
            {
                return;
            }

            if (!_isReady)
            {
                // The greeting still waits, and must not follow now.
                _hasEnded = true;
                _queue.Clear();
            }
        }

        // Before the link is ready, the member has not been sent what it missed, and must not think that it has everything.
        if (_isReady)
        {
            Send(ExchangeKind.End, default);
        }

        link.Close(IsGreeted ? null : TimeSpan.FromSeconds(0.1));
    }

    public int Fill(Span<byte> buffer)
    {
        int length;
        bool hasCaughtUp;
        lock (_gate)
        {
            length = TakeUnsent(buffer);

            // Only the first message of a frame is divided, so the receiver copies no short ones.
            while (_queue.TryPeek(out (ExchangeKind Kind, ReadOnlyMemory<byte> Message, RentedBytes? Rented) next)
                && (length == 0 || HeaderLength + next.Message.Length <= buffer.Length - length))
            {
                _unsent = _queue.Dequeue().Message;
                _queued -= Overhead + (next.Rented?.Unused ?? 0);
                BinaryPrimitives.WriteInt32LittleEndian(buffer[length..], next.Message.Length);
                buffer[length + sizeof(int)] = (byte)next.Kind;
                length += HeaderLength;
                length += TakeUnsent(buffer[length..]);
                if (_unsent.IsEmpty)
                {
                    next.Rented?.Release();
                }
            }

            _hasWritten |= length > 0;
            if (!IsFull)
            {
                EndWaits();
            }

            // Not only when nothing waits: long answers to requests may keep the queue busy all the time.
            hasCaughtUp = _isBehind && _queued <= settings.MaximumQueuedBytes / 2;
            _isBehind &= !hasCaughtUp;
        }

        if (hasCaughtUp)
        {
            foreach (IExchange exchange in exchanges.Values)
            {
                exchange.Drained(this);
            }
        }

        return length;
    }

    public void Receive(ReadOnlySpan<byte> bytes)
    {
        Volatile.Write(ref _heard, settings.Time.GetTimestamp());
        for (bytes = Collect(bytes); !bytes.IsEmpty;)
        {
            if (bytes.Length < HeaderLength || BinaryPrimitives.ReadInt32LittleEndian(bytes) is not (>= 0 and <= LongestMessage and var length))
            {
                throw new WireException($"A message between members has at most {LongestMessage:N0} bytes; this one claims another length.");
            }

            var kind = (ExchangeKind)bytes[sizeof(int)];
            bytes = bytes[HeaderLength..];
            if (length > bytes.Length)
            {
                _arriving = (bytes.ToArray(), bytes.Length, length, kind);
                return;
            }

            Receive(kind, bytes[..length]);
            bytes = bytes[length..];
        }
    }

    private void Enqueue(ExchangeKind kind, ReadOnlyMemory<byte> message)
    {
        Add(kind, message, rented: null);
        link.Wake();
    }

    private void Add(ExchangeKind kind, ReadOnlyMemory<byte> message, RentedBytes? rented)
    {
        if (_hasEnded)
        {
            return;
        }

        rented?.Share();
        _queue.Enqueue((kind, message, rented));
        _queued += Overhead + message.Length + (rented?.Unused ?? 0);
    }

    private async Task WaitAsync(TaskCompletionSource room, CancellationToken cancellationToken)
    {
        using var patience = new Deadline(Patience, settings.Time, cancellationToken);
        try
        {
            await room.AwaitAsync(patience.Token);
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
        }

        lock (_gate)
        {
            // From now on, publishers go on without this member, until it has plenty of room.
            _isBehind |= IsFull;
        }
    }

    private void AddWait(TaskCompletionSource room)
    {
        _fullSince = _waiting.Count == 0 ? settings.Time.GetTimestamp() : _fullSince;
        _waiting.Add(room);
    }

    /// <summary>Lets the publishers that wait for room go on.</summary>
    private void EndWaits()
    {
        foreach (TaskCompletionSource waiting in _waiting)
        {
            waiting.TrySetResult();
        }

        _waiting.Clear();
    }

    private int TakeUnsent(Span<byte> buffer)
    {
        int count = Math.Min(_unsent.Length, buffer.Length);
        _unsent.Span[..count].CopyTo(buffer);
        _unsent = count == _unsent.Length ? default : _unsent[count..];
        _queued -= count;
        return count;
    }

    /// <summary>Adds bytes to the long message that is arriving, if there is one.</summary>
    /// <returns>The bytes after that message.</returns>
    private ReadOnlySpan<byte> Collect(ReadOnlySpan<byte> bytes)
    {
        if (_arriving is not var (message, count, length, kind))
        {
            return bytes;
        }

        int taken = Math.Min(bytes.Length, length - count);
        if (count + taken > message.Length)
        {
            // The buffer grows with what has arrived, not with what was announced.
            Array.Resize(ref message, Math.Min(length, 2 * (count + taken)));
        }

        bytes[..taken].CopyTo(message.AsSpan(count));
        _arriving = count + taken < length ? (message, count + taken, length, kind) : null;
        if (_arriving is null)
        {
            Receive(kind, message);
        }

        return bytes[taken..];
    }

    private void Receive(ExchangeKind kind, ReadOnlySpan<byte> message)
    {
        if (_instance == 0)
        {
            if (kind != ExchangeKind.Hello || message.Length < 1 + sizeof(ulong) || BinaryPrimitives.ReadUInt64LittleEndian(message[1..]) is not (> 0 and var instance))
            {
                throw new WireException("The first message of a member is not a greeting.");
            }

            _instance = instance;
            foreach (IExchange exchange in exchanges.Values)
            {
                exchange.Linked(this);
            }

            Send(ExchangeKind.Hello, default);
        }
        else if (kind == ExchangeKind.Hello)
        {
            if (!_isReady)
            {
                foreach (IExchange exchange in exchanges.Values)
                {
                    exchange.Settled(this);
                }

                lock (_gate)
                {
                    _isReady = true;
                }

                Ready?.Invoke();
                if (_closesWhenReady)
                {
                    Close();
                }
            }
        }
        else if (kind == ExchangeKind.End)
        {
            _hasMessengerEnded = true;
        }
        else if (exchanges.TryGetValue(kind, out IExchange? receiver))
        {
            // A later version may have more kinds. Those are ignored.
            receiver.Receive(this, message);
        }
    }
}

/// <summary>What all links of a messenger have in common.</summary>
/// <param name="Instance">Identifies this run of the messenger.</param>
/// <param name="MaximumQueuedBytes">The number of bytes that may wait for one member.</param>
/// <param name="Time">The clock.</param>
internal sealed record LinkSettings(ulong Instance, long MaximumQueuedBytes, TimeProvider Time);
