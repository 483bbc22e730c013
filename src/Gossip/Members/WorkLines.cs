namespace Gossip.Members;

/// <summary>
/// Decides which work starts next while the <see cref="WorkBudget"/> is short. Each kind has a line, and the kind that has spent the least
/// goes first, so none starves (start-time fair queueing).
/// </summary>
internal sealed class WorkLines(WorkBudget budget)
{
    private readonly List<Line> _lines = [];

    /// <summary>What the kind that was served last had spent before. A kind saves nothing up while it has no work.</summary>
    private long _level;

    /// <summary>The number of requests that wait. Any thread may read it.</summary>
    public int Count { get; private set; }

    /// <summary>Spends the tokens for some work, unless it has to wait.</summary>
    public bool TryStart(WorkKind kind) => Count == 0 && budget.TrySpend(budget.CostOf(kind));

    public void Add(WorkKind kind, WorkRequest request)
    {
        Line? line = _lines.Find(other => other.Kind == kind);
        if (line is null)
        {
            line = new Line(kind);
            _lines.Add(line);
        }

        line.Spent = Math.Max(line.Spent, _level);
        line.Waiting.Enqueue(request);
        Count++;
    }

    /// <summary>Answers the requests that the budget allows, and those that have become needless.</summary>
    /// <returns>When to call it again; <see langword="null"/> if no request is left.</returns>
    public long? Serve()
    {
        while (_lines.Where(other => other.Waiting.Count > 0).MinBy(other => other.Spent) is { } line)
        {
            bool isNeeded = line.Waiting.Peek().IsNeeded();
            int cost = isNeeded ? budget.CostOf(line.Kind) : 0;
            if (!budget.TrySpend(cost))
            {
                return budget.Due(cost);
            }

            _level = line.Spent;
            line.Spent += cost;
            Count--;
            line.Waiting.Dequeue().Answer(isNeeded);
        }

        return null;
    }

    private sealed class Line(WorkKind kind)
    {
        public WorkKind Kind => kind;

        public Queue<WorkRequest> Waiting { get; } = [];

        public long Spent { get; set; }
    }
}

/// <summary>Work that waits for the budget.</summary>
/// <param name="IsNeeded">Asked when its turn has come. Work that has become needless costs nothing.</param>
/// <param name="Answer">Called once, with whether to start.</param>
internal readonly record struct WorkRequest(Func<bool> IsNeeded, Action<bool> Answer);
