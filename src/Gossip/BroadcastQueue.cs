using Gossip.Diagnostics;
using Gossip.Dissemination;
using Gossip.Messaging;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip;

/// <summary>
/// The application's broadcasts that this node is sending. Each goes to a few random members at a time,
/// <see cref="GossipOptions.RetransmitMultiplier"/> × ⌈log10(n + 1)⌉ times in total. Part of a <see cref="Cluster"/>.
/// </summary>
/// <remarks>
/// While broadcasts wait, a quarter of each packet is reserved for them, however much news of members there is. Among broadcasts sent
/// equally often, this node's own go before relayed ones (<see cref="IMessageRelay"/>). All members may be called from any thread, and
/// return immediately.
/// </remarks>
public sealed class BroadcastQueue
{
    /// <summary>
    /// The number of broadcasts that are remembered, so that each is received once. More than are in transit at any time.
    /// </summary>
    private const int Remembered = 16_384;

    private readonly TransmitLimitedQueue _queue;
    private readonly LatestSet<ulong> _heard = new(Remembered);
    private readonly Func<ulong> _drawNumber;
    private readonly Lock _gate = new();
    private readonly int _depth;
    private readonly IMessageRelay? _relay;
    private readonly NodeDiagnostics _diagnostics;
    private bool _isClosed;

    internal BroadcastQueue(TransmitLimitedQueue queue, int maximumMessageLength, int depth, IMessageRelay? relay, Func<ulong> drawNumber, NodeDiagnostics diagnostics)
    {
        _queue = queue;
        _depth = depth;
        _relay = relay;
        _drawNumber = drawNumber;
        _diagnostics = diagnostics;
        MaximumMessageLength = maximumMessageLength;
    }

    /// <summary>The number of broadcasts that are being sent.</summary>
    public int Count => _queue.Count;

    /// <summary>
    /// The maximum length of a broadcast, in bytes: what fits into a packet of <see cref="GossipLimits.PacketBufferSize"/> with all its
    /// layers.
    /// </summary>
    public int MaximumMessageLength { get; }

    /// <summary>Queues a message.</summary>
    /// <param name="message">1 to <see cref="MaximumMessageLength"/> bytes; copied.</param>
    /// <param name="key">
    /// The subject of the message: a newer message with the same key replaces an older one. <see langword="null"/> for a message that
    /// neither replaces another nor is replaced.
    /// </param>
    /// <returns>A task that completes when the message is no longer sent, with the reason. It does not fault.</returns>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="message"/> is empty or longer than <see cref="MaximumMessageLength"/>.</exception>
    public Task<BroadcastOutcome> Enqueue(ReadOnlyMemory<byte> message, string? key = null) => EnqueueOwn(message, key).Task;

    /// <summary>Drops messages until at most <paramref name="maximum"/> are left. The ones sent most often are dropped first.</summary>
    /// <param name="maximum">The number of messages to keep, 0 or more.</param>
    /// <exception cref="ArgumentOutOfRangeException"><paramref name="maximum"/> is negative.</exception>
    public void Prune(int maximum)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(maximum);
        _queue.Prune(maximum);
    }

    /// <summary>Drops all messages.</summary>
    public void Clear() => _queue.Prune(0);

    /// <inheritdoc cref="Enqueue"/>
    /// <returns>A source that completes when the message is no longer sent.</returns>
    internal TaskCompletionSource<BroadcastOutcome> EnqueueOwn(ReadOnlyMemory<byte> message, string? key)
    {
        if (message.Length < 1 || message.Length > MaximumMessageLength)
        {
            throw new ArgumentOutOfRangeException(
                nameof(message), message.Length, $"A broadcast must have 1 to {MaximumMessageLength} bytes, which is what fits into a packet.");
        }

        AnnounceToRelay(message.Span);
        ulong number;
        lock (_gate)
        {
            number = _drawNumber();
            _heard.Add(number);
        }

        return Add(message.Span, number, key, isRelayed: false);
    }

    /// <summary>Passes on a message that came from another node.</summary>
    internal void Relay(UserMessage message) => _ = Add(message.Payload.Span, message.BroadcastNumber, key: null, isRelayed: true);

    /// <summary>Records a broadcast that has arrived.</summary>
    /// <param name="number">Its number.</param>
    /// <returns>Whether it is new to this node.</returns>
    internal bool IsNew(ulong number)
    {
        lock (_gate)
        {
            return _heard.Add(number);
        }
    }

    /// <summary>
    /// Drops all messages and accepts no more, because the node is shutting down. This also completes the tasks of the callers that wait.
    /// </summary>
    internal void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
        }

        _queue.Prune(0);
    }

    /// <summary>Called before the message is sent: the first node that receives it may send it back immediately.</summary>
    private void AnnounceToRelay(ReadOnlySpan<byte> message)
    {
        try
        {
            _relay?.Broadcasting(message);
        }
        catch (Exception exception)
        {
            _diagnostics.PolicyFailed(nameof(IMessageRelay), exception);
        }
    }

    private TaskCompletionSource<BroadcastOutcome> Add(ReadOnlySpan<byte> message, ulong number, string? key, bool isRelayed)
    {
        TaskCompletionSource<BroadcastOutcome> ended = Completions.New<BroadcastOutcome>();
        int start = number == 0 ? 0 : NumberedBroadcast.Overhead;
        byte[] encoded = new byte[start + 1 + message.Length];
        encoded[start] = (byte)MessageType.User;
        message.CopyTo(encoded.AsSpan(start + 1));
        if (number != 0)
        {
            NumberedBroadcast.WriteStart(encoded, number);
        }

        lock (_gate)
        {
            if (_isClosed)
            {
                ended.TrySetResult(BroadcastOutcome.Dropped);
            }
            else
            {
                _queue.Enqueue(key, encoded, sent: null, ended, isRelayed: isRelayed);
                _queue.Prune(_depth);
            }
        }

        return ended;
    }
}

/// <summary>Why a broadcast is no longer sent.</summary>
public enum BroadcastOutcome
{
    /// <summary>
    /// This node has sent it as often as it should: <see cref="GossipOptions.RetransmitMultiplier"/> × ⌈log10(n + 1)⌉ times.
    /// </summary>
    Sent,

    /// <summary>A newer broadcast with the same key replaced it.</summary>
    Replaced,

    /// <summary>
    /// It was removed by <see cref="BroadcastQueue.Prune"/> or <see cref="BroadcastQueue.Clear"/>, the queue was full
    /// (<see cref="GossipLimits.BroadcastQueueDepth"/>), or the node shut down.
    /// </summary>
    Dropped,

    /// <summary>There was no other member to send it to.</summary>
    NoMembers,

    // Declared after the present name, so that ToString returns that one.
    /// <summary>The former name of <see cref="NoMembers"/>.</summary>
    [System.ComponentModel.EditorBrowsable(System.ComponentModel.EditorBrowsableState.Never)]
    NobodyThere = NoMembers,
}
