using System.Diagnostics;
using Gossip.Scheduling;
using Gossip.Wire;

namespace Gossip.Messaging;

/// <summary>
/// Limits the connections that carry the short, or the long, reliable messages to one destination. Further messages wait for their turn.
/// After a failure they go on waiting, until a message in flight is accepted or all have ended. If the destination accepts nothing by
/// then, they fail together. Only for the loops of the node.
/// </summary>
internal sealed class SendLane(TimeSpan streamTimeout, TimeProvider time)
{
    /// <summary>By default, a receiver serves 128 times as many connections.</summary>
    public const int Places = 16;

    /// <summary>A longer message takes several places, so that one destination cannot use up the memory for sending.</summary>
    private const int BytesOfPlace = 256 << 10;

    /// <summary>More than one fault can cause, such as a reset of all open connections.</summary>
    private const int MostFailures = 2 * Places;

    /// <summary>In stream timeouts. A little less than the half for which a full inbox keeps a message waiting.</summary>
    private const double Patience = 0.4;

    private readonly LinkedList<(int Places, TaskCompletionSource<Exception?> Turn)> _waiting = [];
    private int _free = Places;
    private long _lastProgress = time.GetTimestamp();
    private long _lastAcceptedInAnyLane = long.MinValue;
    private int _failuresInRow;

    /// <summary>The number of calls that use this lane. Its owner forgets it at zero.</summary>
    public int Calls { get; set; }

    /// <summary>Whether the destination has accepted a message lately, or the lane is too new to tell.</summary>
    public bool IsMoving => _failuresInRow < MostFailures && time.GetElapsedTime(_lastProgress) < streamTimeout * Patience;

    private bool IsIdle => _free == Places;

    /// <summary>Waits for a message's turn, which <see cref="Accepted"/>, <see cref="Failed"/> or <see cref="Cancelled"/> ends.</summary>
    /// <returns>Whether the message had to wait.</returns>
    /// <exception cref="IOException">The destination accepts nothing.</exception>
    public async ValueTask<bool> EnterAsync(int length, CancellationToken cancellationToken)
    {
        int places = PlacesOf(length);
        if (_waiting.Count == 0 && places <= _free)
        {
            _free -= places;
            return false;
        }

        TaskCompletionSource<Exception?> turn = Completions.New<Exception?>();
        LinkedListNode<(int, TaskCompletionSource<Exception?>)> entry = _waiting.AddLast((places, turn));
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

    public void Accepted(int length)
    {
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

        _failuresInRow++;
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

    private static int PlacesOf(int length) => Math.Clamp(length / BytesOfPlace, 1, Places);

    private void Free(int length)
    {
        _free += PlacesOf(length);
        Debug.Assert(_free <= Places, "Each turn ends once.");
    }

    private void Admit()
    {
        if (_failuresInRow > 0 && !IsIdle)
        {
            return;
        }

        while (_waiting.First is { } next && next.Value.Places <= _free)
        {
            _waiting.RemoveFirst();

            // A call that was cancelled takes nothing.
            if (next.Value.Turn.TrySetResult(null))
            {
                _free -= next.Value.Places;
            }
        }
    }
}
