using System.Diagnostics;
using Gossip.Links;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Limits the connections that carry the short, or the long, reliable messages to one destination. Further messages wait for their turn.
/// After a failure they go on waiting, until a message in flight is accepted or all have ended. If the destination accepts nothing by
/// then, they fail together. Only for the loops of the node.
/// </summary>
/// <param name="streamTimeout">The node's timeout for streams.</param>
/// <param name="mostBytes">The lane is not widened beyond this many bytes in flight.</param>
/// <param name="time">The clock.</param>
internal sealed class SendLane(TimeSpan streamTimeout, long mostBytes, TimeProvider time)
{
    /// <summary>A longer message takes several places, so that one destination cannot use up the memory for sending.</summary>
    public const int BytesOfPlace = 256 << 10;

    /// <summary>More than one fault can cause, such as a reset of all open connections.</summary>
    private const int MostFailures = 2 * LaneWidth.Least;

    /// <summary>In stream timeouts. A little less than the half for which a full inbox keeps a message waiting.</summary>
    private const double Patience = 0.4;

    /// <summary>A message waits for its start only if that is this far ahead. Timers are not exact enough for less.</summary>
    private static readonly TimeSpan s_shortestPause = TimeSpan.FromMilliseconds(5);

    private readonly LinkedList<(int Length, TaskCompletionSource<Exception?> Turn)> _waiting = [];
    private readonly LaneWidth _width = new(longest: streamTimeout / 3);
    private int _taken;
    private long _bytes;
    private long _nextStart = long.MinValue;
    private long _lastProgress = time.GetTimestamp();
    private long _lastAcceptedInAnyLane = long.MinValue;
    private int _failuresInRow;

    /// <summary>The number of calls that use this lane. Its owner forgets it at zero.</summary>
    public int Calls { get; set; }

    /// <summary>Whether the destination has accepted a message lately, or the lane is too new to tell.</summary>
    public bool IsMoving => _failuresInRow < MostFailures && time.GetElapsedTime(_lastProgress) < streamTimeout * Patience;

    /// <summary>The bytes on the wire of all messages that were accepted over connections.</summary>
    public long Delivered { get; private set; }

    /// <summary>Whether calls wait for places, or would in the narrowest lane.</summary>
    public bool IsInDemand => _waiting.Count > 0 || _taken > LaneWidth.Least;

    private bool IsIdle => _taken == 0;

    /// <summary>Short messages have a lane of their own, so that they never wait behind long ones.</summary>
    public static bool IsLong(int length) => length > LinkedMessages.Longest;

    public static int PlacesOf(int length) => Math.Clamp(length / BytesOfPlace, 1, LaneWidth.Least);

    /// <summary>Waits for a message's turn, which <see cref="Accepted"/>, <see cref="Failed"/> or <see cref="Cancelled"/> ends.</summary>
    /// <returns>Whether the message had to wait.</returns>
    /// <exception cref="IOException">The destination accepts nothing.</exception>
    public async ValueTask<bool> EnterAsync(int length, CancellationToken cancellationToken)
    {
        if (_waiting.Count == 0 && Fits(length))
        {
            Take(length);
            return false;
        }

        TaskCompletionSource<Exception?> turn = Completions.New<Exception?>();
        LinkedListNode<(int, TaskCompletionSource<Exception?>)> entry = _waiting.AddLast((length, turn));
        try
        {
            return await turn.AwaitAsync(cancellationToken) is { } failure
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

    /// <summary>Spreads the connections of a backlog evenly over time.</summary>
    public async ValueTask PaceAsync(int length, CancellationToken cancellationToken)
    {
        long now = time.GetTimestamp();
        long start = Math.Max(now, _nextStart);
        _nextStart = time.After(start, _width.GapAfter(length));
        if (time.GetElapsedTime(now, start) >= s_shortestPause)
        {
            await time.DelayUntilAsync(start, cancellationToken);
        }
    }

    /// <param name="length">The length of the message.</param>
    /// <param name="transfer">What its connection has shown; <see langword="null"/> if it went over the link.</param>
    public void Accepted(int length, Transfer? transfer)
    {
        if (transfer is var (wireLength, took, allowed, deliveredBefore))
        {
            Delivered += wireLength;
            _width.NoteRate(Delivered - deliveredBefore, took);
            bool needsPlaces = _waiting.First is { } next && HasBytesFor(next.Value.Length);
            _width.Accepted(length, took, needsPlaces, allowed);
        }

        _lastProgress = time.GetTimestamp();
        _failuresInRow = 0;
        Free(length);
        Admit();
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
            foreach ((_, TaskCompletionSource<Exception?> turn) in _waiting)
            {
                turn.TrySetResult(failure);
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
        return places <= LaneWidth.Least || (places <= _width.Places && HasBytesFor(length));
    }

    private bool HasBytesFor(int length) => _bytes + length <= Math.Min(mostBytes, _width.Bytes);

    private void Take(int length)
    {
        _taken += PlacesOf(length);
        _bytes += length;
    }

    private void Free(int length)
    {
        _taken -= PlacesOf(length);
        _bytes -= length;
        Debug.Assert(_taken >= 0, "Each turn ends once.");
    }

    private void Admit()
    {
        if (_failuresInRow > 0 && !IsIdle)
        {
            return;
        }

        while (_waiting.First is { } next && Fits(next.Value.Length))
        {
            _waiting.RemoveFirst();

            // A call that was cancelled takes nothing.
            if (next.Value.Turn.TrySetResult(null))
            {
                Take(next.Value.Length);
            }
        }
    }
}

/// <summary>A message that was accepted over a connection.</summary>
/// <param name="WireLength">Its length after compression.</param>
/// <param name="Took">The time from its start until then.</param>
/// <param name="Allowed">The places that the receiver allows.</param>
/// <param name="DeliveredBefore">The <see cref="SendLane.Delivered"/> at its start.</param>
internal readonly record struct Transfer(int WireLength, TimeSpan Took, int Allowed, long DeliveredBefore);
