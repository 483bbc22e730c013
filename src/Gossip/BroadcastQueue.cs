using System.Globalization;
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
    private readonly BroadcastKeys _keys;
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
        _keys = new BroadcastKeys(drawNumber, Remembered);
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

    /// <summary>
    /// Decides which queued broadcasts a new one replaces, in addition to those with its key. It applies to this node's own broadcasts and
    /// to
    /// relayed ones. <see langword="null"/> by default.
    /// </summary>
    /// <remarks>
    /// Called once for each queued broadcast, on the thread that queues the new one, and never in the protocol's loops. If it throws, the
    /// exception is logged, and the new broadcast replaces no further ones.
    /// </remarks>
    public BroadcastReplacement? Replaces { get; set; }

    /// <summary>The maximum length of a broadcast with its number and key. A key that does not fit is not sent.</summary>
    internal int PacketCapacity { get; init; }

    /// <summary>Queues a message.</summary>
    /// <param name="message">1 to <see cref="MaximumMessageLength"/> bytes; copied.</param>
    /// <param name="key">
    /// The subject of the message: a newer message of this process with the same key replaces an older one, here and at the members that
    /// pass it on. <see langword="null"/> for a message that neither replaces another nor is replaced.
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
        TaskCompletionSource<BroadcastOutcome> ended = Completions.New<BroadcastOutcome>();
        Broadcast? added;
        lock (_gate)
        {
            ulong number = _drawNumber();
            _heard.Add(number);
            added = Add(message.Span, number, key is null ? null : _keys.Next(key), ended);
        }

        MakeRoomFor(added);
        return ended;
    }

    /// <summary>Passes on a message that came from another node.</summary>
    internal void Relay(UserMessage message)
    {
        Broadcast? added;
        lock (_gate)
        {
            added = Add(message.Payload.Span, message.BroadcastNumber, message.BroadcastKey, ended: null);
        }

        MakeRoomFor(added);
    }

    /// <summary>Records a broadcast that has arrived.</summary>
    /// <param name="number">Its number.</param>
    /// <param name="key">Its key, if it has one.</param>
    /// <returns>Whether it is new to this node, and no newer one with its key has arrived before it.</returns>
    internal bool IsNew(ulong number, BroadcastKey? key = null)
    {
        lock (_gate)
        {
            bool isNewest = key is not { } value || _keys.Add(value);
            return _heard.Add(number) && isNewest;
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

    /// <summary>Queues a message, under the lock. Only this node's own have a caller that waits for their end.</summary>
    /// <returns>The broadcast, unless the node is shutting down.</returns>
    private Broadcast? Add(ReadOnlySpan<byte> message, ulong number, BroadcastKey? key, TaskCompletionSource<BroadcastOutcome>? ended)
    {
        if (_isClosed)
        {
            ended?.TrySetResult(BroadcastOutcome.Dropped);
            return null;
        }

        string? series = key?.Series.ToString(CultureInfo.InvariantCulture);
        return _queue.Enqueue(series, Encode(message, number, key), sent: null, ended, isRelayed: ended is null);
    }

    private byte[] Encode(ReadOnlySpan<byte> message, ulong number, BroadcastKey? key)
    {
        int start = number == 0 ? 0 : NumberedBroadcast.Overhead;
        byte[] encoded = new byte[start + 1 + message.Length];
        encoded[start] = (byte)MessageType.User;
        message.CopyTo(encoded.AsSpan(start + 1));
        if (number == 0)
        {
            return encoded;
        }

        NumberedBroadcast.WriteStart(encoded, number);
        bool hasRoomForKey = encoded.Length + KeyedBroadcast.Overhead <= PacketCapacity;
        return key is { } value && hasRoomForKey ? KeyedBroadcast.AddKey(encoded, value) : encoded;
    }

    /// <summary>
    /// Ends the broadcasts that a new one replaces, and those beyond the depth of the queue. Calls the application, so no lock is held.
    /// </summary>
    private void MakeRoomFor(Broadcast? added)
    {
        try
        {
            if (added is not null && Replaces is { } replaces)
            {
                ReadOnlySpan<byte> payload = KeyedBroadcast.PayloadOf(added.Message);
                foreach (Broadcast queued in _queue.FindOlder(added))
                {
                    if (replaces(payload, KeyedBroadcast.PayloadOf(queued.Message)))
                    {
                        _queue.Replace(queued);
                    }
                }
            }
        }
        catch (Exception exception)
        {
            _diagnostics.PolicyFailed(nameof(Replaces), exception);
        }

        _queue.Prune(_depth);
    }
}

/// <summary>Decides whether a new broadcast makes a queued one needless; see <see cref="BroadcastQueue.Replaces"/>.</summary>
/// <param name="added">The bytes of the broadcast that is being queued.</param>
/// <param name="queued">The bytes of one that was queued before.</param>
/// <returns>Whether to stop sending <paramref name="queued"/>.</returns>
public delegate bool BroadcastReplacement(ReadOnlySpan<byte> added, ReadOnlySpan<byte> queued);

/// <summary>Why a broadcast is no longer sent.</summary>
public enum BroadcastOutcome
{
    /// <summary>
    /// This node has sent it as often as it should: <see cref="GossipOptions.RetransmitMultiplier"/> × ⌈log10(n + 1)⌉ times.
    /// </summary>
    Sent,

    /// <summary>A newer broadcast replaced it, by its key or by <see cref="BroadcastQueue.Replaces"/>.</summary>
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
