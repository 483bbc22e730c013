using Gossip.Diagnostics;
using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Load;

/// <summary>
/// Lets work wait for the <see cref="WorkBudget"/>, in the order of its <see cref="FairQueues"/>. Callers limit the number of their
/// requests, and start their timeouts only after the wait. Only for the node's loops.
/// </summary>
internal sealed class WorkQueue(NodeContext node, NodeLoad load)
{
    private readonly FairQueues _queues = new(load.Budget);
    private readonly Signal _filled = new();

    public WorkBudget Budget => load.Budget;

    /// <inheritdoc cref="FairQueues.Count"/>
    public int Count => _queues.Count;

    public async Task RunAsync(CancellationToken cancellationToken)
    {
        while (true)
        {
            // New work waits behind the rest, so it does not end this wait. Only the timer shows whether the node is punctual.
            while (_queues.Serve() is { } due)
            {
                await node.Time.DelayUntilAsync(due, cancellationToken);
                load.NoteWait(due);
                load.Budget.NoteWake(node.Time.GetElapsedTime(due));
            }

            await _filled.WaitAsync(cancellationToken);
        }
    }

    /// <summary>Waits until some work may start. That is immediately while the budget lasts.</summary>
    /// <returns>Whether to start it; <see langword="false"/> if it is no longer needed, or the token is cancelled.</returns>
    public async ValueTask<bool> WaitAsync(WorkKind kind, Func<bool> isNeeded, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested || !isNeeded())
        {
            return false;
        }

        if (TryStart(kind))
        {
            return true;
        }

        TaskCompletionSource<bool> answer = Completions.New<bool>();
        using CancellationTokenRegistration registration = cancellationToken.UnsafeRegister(_ => answer.TrySetResult(false), null);
        Delay(kind, new WorkRequest(() => !answer.Task.IsCompleted && isNeeded(), starts => answer.TrySetResult(starts)));
        return await answer.Task && isNeeded();
    }

    /// <inheritdoc cref="FairQueues.TryStart"/>
    public bool TryStart(WorkKind kind)
    {
        node.Strand.AssertCurrent();
        return _queues.TryStart(Budget.CostOf(kind));
    }

    /// <summary>Like <see cref="TryStart"/>, for a check that cannot wait.</summary>
    public bool TryStartCheck()
    {
        node.Strand.AssertCurrent();
        return _queues.TryStart(WorkBudget.CostOfCheck);
    }

    /// <summary>Queues work that could not start.</summary>
    public void Delay(WorkKind kind, WorkRequest request)
    {
        node.Strand.AssertCurrent();
        node.Diagnostics.Metrics.WorkDelayed(kind);
        _queues.Add(kind, request);
        _filled.Set();
    }
}
