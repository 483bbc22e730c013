using System.Diagnostics;
using Gossip.Links;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.UserMessages.Direct;

/// <summary>
/// Limits the concurrent connections that carry reliable messages to one destination; short and long messages have a limiter each. A
/// message in flight holds a permit for one or more slots, and further messages wait in order. After a failure they go on waiting, until a
/// message in flight is accepted or all have ended. If the destination accepts nothing by then, they fail together. Only for the loops of
/// the node.
/// </summary>
/// <param name="streamTimeout">The node's timeout for streams.</param>
/// <param name="extra">The budget of connections beyond the minimum, which all limiters of the node share.</param>
/// <param name="time">The clock.</param>
internal sealed class ConnectionLimiter(TimeSpan streamTimeout, ExtraConnections extra, TimeProvider time)
{
    /// <summary>
    /// The payload bytes that one concurrency slot stands for. A longer message takes several slots, so that one destination cannot use up
    /// the memory for sending.
    /// </summary>
    public const int BytesPerSlot = 256 << 10;

    /// <summary>
    /// After this many failed messages in a row, the destination counts as accepting nothing, and the waiting messages fail too. It is more
    /// than a single fault can cause, such as a reset of all open connections.
    /// </summary>
    private const int MostFailures = 2 * ConcurrencyLimit.Least;

    /// <summary>
    /// How long a destination may accept nothing and still count as making progress, as a fraction of the stream timeout. It is a little
    /// less than the half for which a receiver's full inbox keeps a message waiting.
    /// </summary>
    private const double Patience = 0.4;

    private readonly LinkedList<(SendPermit Permit, TaskCompletionSource<Exception?> Admitted)> _waiting = [];
    private readonly ConcurrencyLimit _limit = new(longest: streamTimeout / 3);
    private int _takenSlots;
    private long _bytes;
    private long _lastProgress = time.GetTimestamp();
    private long _lastAcceptedByAnyRoute = long.MinValue;
    private int _failuresInRow;

    /// <summary>
    /// The number of send calls that are waiting in this limiter or in flight. Its owner discards the limiter when this reaches zero.
    /// </summary>
    public int Calls { get; set; }

    /// <summary>
    /// Whether the destination has accepted a message lately (or the limiter is too new to tell), and not too many have failed since. While
    /// it has, one message's failure does not fail those that wait.
    /// </summary>
    public bool IsMakingProgress => _failuresInRow < MostFailures && SinceProgress < streamTimeout * Patience;

    /// <summary>
    /// The time since the destination last accepted a message of this limiter, or since the limiter was created. Any thread may read it.
    /// </summary>
    public TimeSpan SinceProgress => time.GetElapsedTime(Volatile.Read(ref _lastProgress));

    /// <summary>The number of messages that hold a permit and are being sent now.</summary>
    public int InFlight { get; private set; }

    public bool HasWaitingCalls => _waiting.Count > 0;

    /// <summary>
    /// Whether the minimum concurrency limit is too low for the load: calls wait for slots, or more slots than the minimum are in use. The
    /// receiver is then asked how many it allows.
    /// </summary>
    public bool IsInDemand => HasWaitingCalls || _takenSlots > ConcurrencyLimit.Least;

    private bool IsIdle => InFlight == 0;

    /// <summary>
    /// Whether a payload counts as long, which is too long for the persistent link between two members. Long and short messages have
    /// separate limiters, so that short ones never wait behind long ones.
    /// </summary>
    public static bool IsLong(int length) => length > LinkedMessages.Longest;

    public static int SlotsOf(int length) => Math.Clamp(length / BytesPerSlot, 1, ConcurrencyLimit.Least);

    /// <summary>
    /// Waits until there are free slots for a message, and takes them. The caller must give them back with <see cref="Accepted"/>,
    /// <see cref="Failed"/> or <see cref="Cancelled"/>.
    /// </summary>
    /// <returns>Whether the message had to wait.</returns>
    /// <exception cref="IOException">The destination accepts nothing.</exception>
    public async ValueTask<bool> EnterAsync(SendPermit permit, CancellationToken cancellationToken)
    {
        if (!HasWaitingCalls && Fits(permit.Length))
        {
            Take(permit.Length);
            return false;
        }

        TaskCompletionSource<Exception?> admitted = Completions.New<Exception?>();
        LinkedListNode<(SendPermit, TaskCompletionSource<Exception?>)> entry = _waiting.AddLast((permit, admitted));
        try
        {
            return await admitted.AwaitAsync(cancellationToken) is { } failure
                ? throw new IOException($"it has waited behind other messages, which failed: {failure.Message}", failure)
                : true;
        }
        finally
        {
            if (entry.List is not null)
            {
                _waiting.Remove(entry);
                Admit();
            }
        }
    }

    /// <summary>
    /// Frees the slots of a message that the destination has accepted, adapts the concurrency limit, and admits waiting messages. The first
    /// of those inherits the open connection, if the permit holds one.
    /// </summary>
    /// <param name="permit">The message's permit.</param>
    /// <param name="transfer">How long the message took; <see langword="null"/> if it went over the persistent link.</param>
    public void Accepted(SendPermit permit, TransferSample? transfer)
    {
        if (transfer is { } shown)
        {
            bool needsSlots = _waiting.First is { } next && MayGrowFor(next.Value.Permit.Length);
            _limit.Accepted(permit.Length, shown, needsSlots);
        }

        _lastProgress = time.GetTimestamp();
        _failuresInRow = 0;
        Free(permit.Length);
        Admit(ended: permit);
    }

    /// <summary>
    /// Records that the destination has just accepted a message of this node by any route, also through another limiter or the link. A
    /// later "inbox full" refusal then shows a slow reader, and not one that has stopped.
    /// </summary>
    public void NoteAnyAccepted() => _lastAcceptedByAnyRoute = time.GetTimestamp();

    public void Failed(int length, Exception failure)
    {
        // All messages share the inbox. If others have got its free places, its reader is only slow.
        if (failure is WireException { Fault: WireFault.InboxFull } && _lastAcceptedByAnyRoute > _lastProgress)
        {
            _lastProgress = _lastAcceptedByAnyRoute;
            _failuresInRow = 0;
        }

        // Above the minimum limit, one fault can hit more messages.
        if (_takenSlots <= ConcurrencyLimit.Least)
        {
            _failuresInRow++;
        }

        _limit.Failed();
        Free(length);
        if (IsIdle && !IsMakingProgress)
        {
            foreach ((_, TaskCompletionSource<Exception?> admitted) in _waiting)
            {
                admitted.TrySetResult(failure);
            }

            _waiting.Clear();
        }

        Admit();
    }

    public void Cancelled(int length)
    {
        Free(length);
        Admit();
    }

    private bool Fits(int length)
    {
        int slots = _takenSlots + SlotsOf(length);
        return slots <= ConcurrencyLimit.Least || (slots <= _limit.Slots && MayGrowFor(length));
    }

    private bool MayGrowFor(int length) => _bytes + length <= ConcurrencyLimit.MostBytes && !extra.IsUsedUp;

    private void Take(int length)
    {
        _takenSlots += SlotsOf(length);
        _bytes += length;
        InFlight++;
        if (InFlight > ConcurrencyLimit.Least)
        {
            extra.Taken++;
        }
    }

    private void Free(int length)
    {
        if (InFlight > ConcurrencyLimit.Least)
        {
            extra.Taken--;
        }

        InFlight--;
        _takenSlots -= SlotsOf(length);
        _bytes -= length;
        Debug.Assert(_takenSlots >= 0, "Each permit is given back once.");
    }

    private void Admit(SendPermit? ended = null)
    {
        if (_failuresInRow > 0 && !IsIdle)
        {
            return;
        }

        while (_waiting.First is { Value: var (permit, admitted) } && Fits(permit.Length))
        {
            _waiting.RemoveFirst();

            // A call that was cancelled takes nothing.
            if (admitted.TrySetResult(null))
            {
                Take(permit.Length);
                permit.Keep(ended?.TakeConnection());
            }
        }
    }
}
