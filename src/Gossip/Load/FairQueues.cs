using Gossip.Diagnostics;

namespace Gossip.Load;

/// <summary>
/// Decides which work starts next while the <see cref="WorkBudget"/> is short. Each kind has a queue, and the queues take turns, so
/// none starves.
/// </summary>
internal sealed class FairQueues(WorkBudget budget)
{
    /// <summary>The queues that have requests, in the order of their turns.</summary>
    private readonly OrderedDictionary<WorkKind, Queue<WorkRequest>> _queues = [];

    /// <summary>The number of requests that wait. Any thread may read it.</summary>
    public int Count { get; private set; }

    /// <summary>Spends the tokens for some work, unless it has to wait. No work overtakes the queues.</summary>
    public bool TryStart(int cost) => Count == 0 && budget.TrySpend(cost);

    public void Add(WorkKind kind, WorkRequest request)
    {
        if (!_queues.TryGetValue(kind, out Queue<WorkRequest>? queue))
        {
            queue = [];
            _queues.Add(kind, queue);
        }

        queue.Enqueue(request);
        Count++;
    }

    /// <summary>Answers the requests that the budget allows, and those that have become needless.</summary>
    /// <returns>When to call it again; <see langword="null"/> if no request is left.</returns>
    public long? Serve()
    {
        while (_queues.Count > 0)
        {
            (WorkKind kind, Queue<WorkRequest> queue) = _queues.GetAt(0);
            bool isNeeded = queue.Peek().IsNeeded();
            int cost = budget.CostOf(kind);
            if (isNeeded && !budget.TrySpend(cost))
            {
                return budget.Due(cost);
            }

            WorkRequest request = queue.Dequeue();
            Count--;
            _queues.RemoveAt(0);
            if (queue.Count > 0)
            {
                // A needless request does not use up the turn.
                _queues.Insert(isNeeded ? _queues.Count : 0, kind, queue);
            }

            request.Answer(isNeeded);
        }

        return null;
    }
}

/// <summary>Work that waits for the budget.</summary>
/// <param name="IsNeeded">Asked when its turn has come. Work that has become needless costs nothing.</param>
/// <param name="Answer">Called once, with whether to start.</param>
internal readonly record struct WorkRequest(Func<bool> IsNeeded, Action<bool> Answer);
