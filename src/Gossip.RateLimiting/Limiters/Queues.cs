using System.Threading.RateLimiting;
using Gossip.RateLimiting.Counting;
using Gossip.RateLimiting.Sharing;

namespace Gossip.RateLimiting.Limiters;

/// <summary>
/// The requests of this instance that wait for permits: one queue for each key, while a request is in it. When permits are due, the requests ask
/// in turn until one is refused.
/// </summary>
internal sealed class Queues(Decider decider, TimeProvider time)
{
    /// <summary>A timer cannot be set for any length of time. A request that has to wait longer asks again.</summary>
    private static readonly TimeSpan LongestWait = TimeSpan.FromDays(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<Key, Line> _lines = [];

    public async ValueTask<Decision> DecideAsync(Question question, Policy policy, CancellationToken cancellationToken)
    {
        Decision decision = FindRefusalAhead(question.Key, policy) ?? await decider.DecideAsync(question);
        if (decision.IsGranted || Enter(question, policy, decision) is not { } place)
        {
            return decision;
        }

        using CancellationTokenRegistration registration = cancellationToken.UnsafeRegister(_ => Leave(place), null);
        while (await place.Turn.Task)
        {
            decision = await decider.DecideAsync(question);
            EndTurn(place, decision);
            if (decision.IsGranted)
            {
                return decision;
            }
        }

        cancellationToken.ThrowIfCancellationRequested();
        return decision;
    }

    /// <summary>A new request must not overtake older ones, unless the newest go first.</summary>
    private Decision? FindRefusalAhead(Key key, Policy policy)
    {
        lock (_gate)
        {
            return policy.Order == QueueProcessingOrder.OldestFirst && _lines.TryGetValue(key, out Line? line)
                ? new Decision(TimeSpan.FromTicks(Math.Max(1, (line.Refusal.RetryAfter - time.GetElapsedTime(line.RefusedAt)).Ticks)))
                : null;
        }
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
                line.Timer = time.CreateTimer(_ => BeginTurn(line), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
                Wait(line, refusal);
            }

            var place = new Place(line, question.Permits);
            line.Places.AddLast(place.Node);
            line.Permits += place.Permits;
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

    private void EndTurn(Place place, Decision decision)
    {
        lock (_gate)
        {
            place.Line.Asking = null;
            place.Turn = new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously);
            if (decision.IsGranted || place.Node.List is null)
            {
                Leave(place);
                BeginTurn(place.Line);
            }
            else
            {
                Wait(place.Line, decision);
            }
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

            line.Places.Remove(place.Node);
            line.Permits -= place.Permits;
            if (line.Places.Count == 0)
            {
                _lines.Remove(line.Key);
                line.Timer.Dispose();
            }
        }
    }

    private void Wait(Line line, Decision refusal)
    {
        (line.Refusal, line.RefusedAt) = (refusal, time.GetTimestamp());
        double milliseconds = Math.Ceiling(Math.Min(refusal.RetryAfter.TotalMilliseconds, LongestWait.TotalMilliseconds));
        line.Timer.Change(TimeSpan.FromMilliseconds(milliseconds), Timeout.InfiniteTimeSpan);
    }

    private sealed class Line(Key key, QueueProcessingOrder order)
    {
        public Key Key => key;

        public LinkedList<Place> Places { get; } = [];

        public Place? Next => (order == QueueProcessingOrder.OldestFirst ? Places.First : Places.Last)?.Value;

        public Place? Asking { get; set; }

        public long Permits { get; set; }

        public ITimer Timer { get; set; } = null!;

        public Decision Refusal { get; set; }

        public long RefusedAt { get; set; }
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
