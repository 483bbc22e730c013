using Gossip.Scheduling;

namespace Gossip.Links;

/// <summary>
/// Limits the calls that have a message in flight on a link. Further calls wait for as long as those make progress. Only for the loops of
/// the node.
/// </summary>
/// <param name="size">The number of calls in flight.</param>
/// <param name="patience">If none of them ends for this long, all calls stop waiting.</param>
/// <param name="time">The clock.</param>
internal sealed class LinkWindow(int size, TimeSpan patience, TimeProvider time)
{
    private int _inFlight;

    /// <summary>Exists only while calls wait, because most links never see a burst.</summary>
    private Backlog? _backlog;

    /// <returns>Whether the call has got its turn. If so, it must call <see cref="Leave"/>.</returns>
    public async ValueTask<bool> TryEnterAsync(CancellationToken cancellationToken)
    {
        if (_inFlight < size)
        {
            _inFlight++;
            return true;
        }

        Backlog backlog = _backlog ??= new Backlog([], time.CreateTimeout(patience));
        LinkedListNode<TaskCompletionSource<bool>> entry = backlog.Calls.AddLast(Completions.New<bool>());
        try
        {
            using CancellationTokenRegistration stalled = backlog.Stalled.Token.UnsafeRegister(
                static turn => ((TaskCompletionSource<bool>)turn!).TrySetResult(false), entry.Value);
            return await entry.Value.AwaitAsync(cancellationToken);
        }
        finally
        {
            if (entry.List is not null)
            {
                Remove(backlog, entry);
            }
        }
    }

    /// <summary>Gives the turn to the call that has waited longest.</summary>
    public void Leave()
    {
        _backlog?.Stalled.CancelAfter(patience);
        while (_backlog is { Calls.First: { } next } backlog)
        {
            Remove(backlog, next);
            if (next.Value.TrySetResult(true))
            {
                return;
            }
        }

        _inFlight--;
    }

    private void Remove(Backlog backlog, LinkedListNode<TaskCompletionSource<bool>> entry)
    {
        backlog.Calls.Remove(entry);
        if (backlog.Calls.Count == 0)
        {
            backlog.Stalled.Dispose();
            _backlog = null;
        }
    }

    private sealed record Backlog(LinkedList<TaskCompletionSource<bool>> Calls, CancellationTokenSource Stalled);
}
