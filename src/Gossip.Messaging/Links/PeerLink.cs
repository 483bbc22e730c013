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

    private const byte Version = 3;

    /// <summary>How often <see cref="Beat"/> is called.</summary>
    public static readonly TimeSpan BetweenBeats = TimeSpan.FromSeconds(5);

    /// <summary>How long a link may be silent. Its members send something every <see cref="BetweenBeats"/>.</summary>
    private static readonly TimeSpan LongestSilence = 4 * BetweenBeats;

    private readonly Lock _gate = new();
    private readonly SendQueue _queue = new(settings.MaximumQueuedBytes, settings.Time);

    /// <summary>What has arrived of a long message, its whole length and its exchange.</summary>
    private (byte[] Bytes, int Count, int Length, ExchangeKind Kind)? _arriving;
    private ulong _instance;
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

    public override void Send(ExchangeKind kind, ReadOnlyMemory<byte> message)
    {
        lock (_gate)
        {
            Enqueue(kind, message);
            if (_queue.Bytes <= 2 * settings.MaximumQueuedBytes + LongestMessage)
            {
                return;
            }

            _queue.End();
        }

        // On another thread: this one may hold the lock of an exchange, which learns of the end.
        link.AbortAfter(TimeSpan.FromMilliseconds(1));
    }

    public override async ValueTask SendAsync(ExchangeKind kind, ReadOnlyMemory<byte> message, CancellationToken cancellationToken)
    {
        while (true)
        {
            TaskCompletionSource room;
            lock (_gate)
            {
                if (!_queue.IsFull)
                {
                    Enqueue(kind, message);
                    return;
                }

                room = _queue.AddWait();
            }

            await room.AwaitAsync(cancellationToken);
        }
    }

    public override bool TrySend(ExchangeKind kind, ReadOnlyMemory<byte> message, RentedBytes? rented = null)
    {
        lock (_gate)
        {
            return _queue.TryAdd(kind, message, rented);
        }
    }

    public override void Flush(bool onThisThread) => link.Wake(onThisThread);

    public override Task? WaitForRoom(bool hasWaited, CancellationToken cancellationToken)
    {
        lock (_gate)
        {
            TimeSpan longest = _queue.TimeToWait(hasWaited);
            return longest > TimeSpan.Zero ? WaitAsync(_queue.AddWait(), longest, cancellationToken) : null;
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
            _queue.End();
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
            if (!_hasWritten && _queue.Bytes == 0)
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

            if (_isReady)
            {
                Enqueue(ExchangeKind.End, default);
            }
            else
            {
                _queue.End(); // the greeting still waits, and must not follow now
            }
        }

        link.Close(IsGreeted ? null : TimeSpan.FromSeconds(0.1));
    }

    public int Fill(Span<byte> buffer)
    {
        int length;
        bool hasDrained;
        lock (_gate)
        {
            (length, hasDrained) = _queue.Take(buffer);
            _hasWritten |= length > 0;
        }

        if (hasDrained)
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
            if (bytes.Length < SendQueue.HeaderLength || BinaryPrimitives.ReadInt32LittleEndian(bytes) is not (>= 0 and <= LongestMessage and var length))
            {
                throw new WireException($"A message between members has at most {LongestMessage:N0} bytes; this one claims another length.");
            }

            var kind = (ExchangeKind)bytes[sizeof(int)];
            bytes = bytes[SendQueue.HeaderLength..];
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
        _queue.Add(kind, message);
        link.Wake();
    }

    private async Task WaitAsync(TaskCompletionSource room, TimeSpan longest, CancellationToken cancellationToken)
    {
        using var patience = new Deadline(longest, settings.Time, cancellationToken);
        try
        {
            await room.AwaitAsync(patience.Token);
        }
        catch (OperationCanceledException)
        {
            cancellationToken.ThrowIfCancellationRequested();
        }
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

            if (message[0] != Version)
            {
                throw new WireException($"The messenger of {member.Name} has version {message[0]} of the protocol, and this one has {Version}.");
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
