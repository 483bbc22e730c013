using System.Threading.RateLimiting;
using Gossip.RateLimiting.Concurrency;
using Gossip.RateLimiting.Counting;
using Gossip.Scheduling;

namespace Gossip.RateLimiting.Limiters;

/// <summary>
/// The requests of this instance that wait for permits: one queue for each key, while a request is in it. When permits are due, the requests ask
/// in turn until one is refused.
/// </summary>
internal sealed class Queues(Func<Question, ValueTask<Decision>> decide, TimeProvider time, Action<Exception> timerFailed)
{
    /// <summary>A timer cannot be set for any length of time. A request that has to wait longer asks again.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    /// <summary>The time that the requests of a queue get to ask, after their permits are due.</summary>
    private static readonly TimeSpan TimeToDrain = TimeSpan.FromSeconds(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<Key, Line> _lines = [];

    /// <param name="question">The question.</param>
    /// <param name="policy">The limit and the order of the queue.</param>
    /// <param name="disposal">Ends the wait with a refusal.</param>
    /// <param name="cancellationToken">Ends the wait with an exception.</param>
    public async ValueTask<Decision> DecideAsync(Question question, Policy policy, CancellationToken disposal, CancellationToken cancellationToken)
    {
        if (policy.QueueLimit == 0 || question.Permits == 0)
        {
            return await decide(question);
        }

        Place? place = null;
        lock (_gate)
        {
            // A new request must not overtake older ones, unless the newest go first.
            if (policy.Order == QueueProcessingOrder.OldestFirst && _lines.TryGetValue(question.Key, out Line? line)
                && (place = Enter(question, policy, line.Latest)) is null)
            {
                return Refuse(question, line);
            }
        }

        if (place is null)
        {
            Decision first = await decide(question);
            lock (_gate)
            {
                if (_lines.TryGetValue(question.Key, out Line? line))
                {
                    Note(line, first);
                }

                if (first.IsGranted || (place = Enter(question, policy, first)) is null)
                {
                    return first.IsGranted || line is null ? first : Refuse(question, line);
                }
            }
        }

        return await WaitAsync(question, place, disposal, cancellationToken);
    }

    public long CountPermits(Key key)
    {
        lock (_gate)
        {
            return _lines.GetValueOrDefault(key)?.Permits ?? 0;
        }
    }

    /// <summary>Lets the next request ask immediately, because permits have come back.</summary>
    public void Wake(Key key)
    {
        lock (_gate)
        {
            if (_lines.TryGetValue(key, out Line? line))
            {
                BeginTurn(line);
            }
        }
    }

    private async ValueTask<Decision> WaitAsync(Question question, Place place, CancellationToken disposal, CancellationToken cancellationToken)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(disposal, cancellationToken);
        using CancellationTokenRegistration registration = ending.Token.UnsafeRegister(_ => Leave(place), null);
        while (await place.Turn.Task)
        {
            Decision? decision = disposal.IsCancellationRequested || cancellationToken.IsCancellationRequested ? null : await decide(question);
            EndTurn(place, decision);
            if (decision is { IsGranted: true })
            {
                return decision.Value;
            }
        }

        cancellationToken.ThrowIfCancellationRequested();
        lock (_gate)
        {
            return Refuse(question, place.Line);
        }
    }

    /// <summary>Tells a request when the queue will have been served, and permits will be left for it.</summary>
    private Decision Refuse(Question question, Line line)
    {
        if (question.Rule.IsConcurrency)
        {
            return new Decision(Ledger.AskAgain);
        }

        var forecast = new Forecast(question.Rule, line.Latest.Usage ?? new Usage(0, line.Latest.RetryAfter), time.GetElapsedTime(line.DecidedAt));
        Usage? usage = line.Latest.Usage is null ? null : forecast.Usage;
        return new Decision(forecast.Serve(line.InOrder.Select(place => place.Permits).Append(question.Permits)) + TimeToDrain, usage);
    }

    private Place? Enter(Question question, Policy policy, Decision refusal)
    {
        lock (_gate)
        {
            Line? line = _lines.GetValueOrDefault(question.Key);
            long room = policy.QueueLimit - (policy.Order == QueueProcessingOrder.OldestFirst ? line?.Permits ?? 0 : 0);
            if (question.Permits > room)
            {
                return null;
            }

            if (line is null)
            {
                _lines.Add(question.Key, line = new Line(question.Key, policy.Order));
                line.Timer = time.CreateGuardedTimer(
                    _ => BeginTurn(line), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan, timerFailed);
                Note(line, refusal);
            }

            var place = new Place(line, question.Permits);
            line.Places.AddLast(place.Node);
            line.Permits += place.Permits;
            if (line.Next == place)
            {
                Wait(line, refusal);
            }

            while (line.Permits > policy.QueueLimit)
            {
                Leave(line.Places.First!.Value);
            }

            return place;
        }
    }

    private void BeginTurn(Line line)
    {
        lock (_gate)
        {
            if (line.Asking is null && line.Next is { } place)
            {
                line.Asking = place;
                place.Turn.SetResult(true);
            }
        }
    }

    /// <param name="place">The request that has had its turn.</param>
    /// <param name="decision">Its decision; <see langword="null"/> if it has given up.</param>
    private void EndTurn(Place place, Decision? decision)
    {
        lock (_gate)
        {
            place.Line.Asking = null;
            place.Turn = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            Note(place.Line, decision);
            if (decision is not { IsGranted: false } refusal || place.Node.List is null)
            {
                Leave(place);
            }
            else if (place.Line.Next == place)
            {
                Wait(place.Line, refusal);
                return;
            }

            BeginTurn(place.Line);
        }
    }

    private void Leave(Place place)
    {
        lock (_gate)
        {
            Line line = place.Line;
            place.Turn.TrySetResult(false);
            if (place.Node.List is null)
            {
                return;
            }

            bool wasNext = line.Next == place;
            line.Places.Remove(place.Node);
            line.Permits -= place.Permits;
            if (line.Places.Count == 0)
            {
                _lines.Remove(line.Key);
                line.Timer.Dispose();
            }
            else if (wasNext)
            {
                // The timer is set for the request that has left. The next may need fewer permits.
                BeginTurn(line);
            }
        }
    }

    private void Note(Line line, Decision? decision)
    {
        if (decision is { } latest)
        {
            (line.Latest, line.DecidedAt) = (latest, time.GetTimestamp());
        }
    }

    private static void Wait(Line line, Decision refusal)
    {
        double milliseconds = Math.Ceiling(Math.Min(refusal.RetryAfter.TotalMilliseconds, LongestWait.TotalMilliseconds));
        line.Timer.Change(TimeSpan.FromMilliseconds(milliseconds), Timeout.InfiniteTimeSpan);
    }

    private sealed class Line(Key key, QueueProcessingOrder order)
    {
        public Key Key => key;

        public LinkedList<Place> Places { get; } = [];

        public Place? Next => (order == QueueProcessingOrder.OldestFirst ? Places.First : Places.Last)?.Value;

        public IEnumerable<Place> InOrder => order == QueueProcessingOrder.OldestFirst ? Places : Places.Reverse();

        public Place? Asking { get; set; }

        public long Permits { get; set; }

        public ITimer Timer { get; set; } = null!;

        public Decision Latest { get; set; }

        public long DecidedAt { get; set; }
    }

    private sealed class Place
    {
        public Place(Line line, int permits) => (Line, Permits, Node) = (line, permits, new LinkedListNode<Place>(this));

        public Line Line { get; }

        public int Permits { get; }

        public LinkedListNode<Place> Node { get; }

        /// <summary>Completed with <see langword="true"/> when the request may ask, and with <see langword="false"/> when it has lost its place.</summary>
        public TaskCompletionSource<bool> Turn { get; set; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
