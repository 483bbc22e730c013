using System.Diagnostics;
using Gossip.Links;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.UserMessages.Direct;

/// <summary>
/// Limits the connections that carry the short, or the long, reliable messages to one destination. Further messages wait for their turn.
/// After a failure they go on waiting, until a message in flight is accepted or all have ended. If the destination accepts nothing by
/// then, they fail together. Only for the loops of the node.
/// </summary>
/// <param name="streamTimeout">The node's timeout for streams.</param>
/// <param name="extra">The connections for widening, which all lanes share.</param>
/// <param name="time">The clock.</param>
internal sealed class SendLane(TimeSpan streamTimeout, ExtraConnections extra, TimeProvider time)
{
    /// <summary>A longer message takes several places, so that one destination cannot use up the memory for sending.</summary>
    public const int BytesOfPlace = 256 << 10;

    /// <summary>More than one fault can cause, such as a reset of all open connections.</summary>
    private const int MostFailures = 2 * LaneWidth.Least;

    /// <summary>In stream timeouts. A little less than the half for which a full inbox keeps a message waiting.</summary>
    private const double Patience = 0.4;

    private readonly LinkedList<(LaneTurn Turn, TaskCompletionSource<Exception?> Admitted)> _waiting = [];
    private readonly LaneWidth _width = new(longest: streamTimeout / 3);
    private int _taken;
    private long _bytes;
    private long _lastProgress = time.GetTimestamp();
    private long _lastAcceptedInAnyLane = long.MinValue;
    private int _failuresInRow;

    /// <summary>The number of calls that use this lane. Its owner forgets it at zero.</summary>
    public int Calls { get; set; }

    /// <summary>Whether the destination has accepted a message lately, or the lane is too new to tell.</summary>
    public bool IsMoving => _failuresInRow < MostFailures && SinceProgress < streamTimeout * Patience;

    /// <summary>The time since the destination has accepted a message, or since the lane began. Any thread may read it.</summary>
    public TimeSpan SinceProgress => time.GetElapsedTime(Volatile.Read(ref _lastProgress));

    /// <summary>The number of messages that have their turn.</summary>
    public int InFlight { get; private set; }

    public bool HasWaitingCalls => _waiting.Count > 0;

    /// <summary>Whether calls wait for places, or would in the narrowest lane.</summary>
    public bool IsInDemand => HasWaitingCalls || _taken > LaneWidth.Least;

    private bool IsIdle => InFlight == 0;

    /// <summary>Short messages have a lane of their own, so that they never wait behind long ones.</summary>
    public static bool IsLong(int length) => length > LinkedMessages.Longest;

    public static int PlacesOf(int length) => Math.Clamp(length / BytesOfPlace, 1, LaneWidth.Least);

    /// <summary>Waits for a message's turn, which <see cref="Accepted"/>, <see cref="Failed"/> or <see cref="Cancelled"/> ends.</summary>
    /// <returns>Whether the message had to wait.</returns>
    /// <exception cref="IOException">The destination accepts nothing.</exception>
    public async ValueTask<bool> EnterAsync(LaneTurn turn, CancellationToken cancellationToken)
    {
        if (!HasWaitingCalls && Fits(turn.Length))
        {
            Take(turn.Length);
            return false;
        }

        TaskCompletionSource<Exception?> admitted = Completions.New<Exception?>();
        LinkedListNode<(LaneTurn, TaskCompletionSource<Exception?>)> entry = _waiting.AddLast((turn, admitted));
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

    /// <summary>Ends a turn. Its connection, if it holds one, passes to the next call that gets a turn now.</summary>
    /// <param name="turn">The turn.</param>
    /// <param name="transfer">What its connection has shown; <see langword="null"/> if it went over the link.</param>
    public void Accepted(LaneTurn turn, Transfer? transfer)
    {
        if (transfer is { } shown)
        {
            bool needsPlaces = _waiting.First is { } next && MayWidenFor(next.Value.Turn.Length);
            _width.Accepted(turn.Length, shown, needsPlaces);
        }

        _lastProgress = time.GetTimestamp();
        _failuresInRow = 0;
        Free(turn.Length);
        Admit(ended: turn);
    }

    /// <summary>The destination has accepted a message of this node, in any lane or over the link.</summary>
    public void NoteAnyAccepted() => _lastAcceptedInAnyLane = time.GetTimestamp();

    public void Failed(int length, Exception failure)
    {
        // All messages share the inbox. If others have got its free places, its reader is only slow.
        if (failure is WireException { Fault: WireFault.InboxFull } && _lastAcceptedInAnyLane > _lastProgress)
        {
            _lastProgress = _lastAcceptedInAnyLane;
            _failuresInRow = 0;
        }

        // A wider lane has more messages that one fault can hit.
        if (_taken <= LaneWidth.Least)
        {
            _failuresInRow++;
        }

        _width.Failed();
        Free(length);
        if (IsIdle && !IsMoving)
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
        int places = _taken + PlacesOf(length);
        return places <= LaneWidth.Least || (places <= _width.Places && MayWidenFor(length));
    }

    private bool MayWidenFor(int length) => _bytes + length <= LaneWidth.MostBytes && !extra.IsUsedUp;

    private void Take(int length)
    {
        _taken += PlacesOf(length);
        _bytes += length;
        InFlight++;
        if (InFlight > LaneWidth.Least)
        {
            extra.Taken++;
        }
    }

    private void Free(int length)
    {
        if (InFlight > LaneWidth.Least)
        {
            extra.Taken--;
        }

        InFlight--;
        _taken -= PlacesOf(length);
        _bytes -= length;
        Debug.Assert(_taken >= 0, "Each turn ends once.");
    }

    private void Admit(LaneTurn? ended = null)
    {
        if (_failuresInRow > 0 && !IsIdle)
        {
            return;
        }

        while (_waiting.First is { Value: var (turn, admitted) } && Fits(turn.Length))
        {
            _waiting.RemoveFirst();

            // A call that was cancelled takes nothing.
            if (admitted.TrySetResult(null))
            {
                Take(turn.Length);
                turn.Keep(ended?.TakeConnection());
            }
        }
    }
}
