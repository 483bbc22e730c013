using Gossip.RateLimiting.Counting;

namespace Gossip.RateLimiting.Limiters;

/// <summary>A window or a token bucket: its permits come back with time.</summary>
internal sealed class TimedLimiter(Key key, Policy policy, Queues queues, TimeProvider time, CurrentRequest request)
    : SharedLimiter(key, policy, queues, time)
{
    private readonly Rule _rule = policy.Rule;
    private readonly TimeProvider _time = time;
    private Usage? _usage;
    private long _decidedAt;

    /// <summary>Disposing returns no permit, so some callers never do it. Their limiters must not stay for good.</summary>
    protected override TimeSpan LongestLease => TimeSpan.FromHours(1);

    protected override TimeSpan BusyFor => _usage?.ResetAfter ?? _rule.LongestReset;

    protected override int? Available => _usage is { } usage ? new Forecast(_rule, usage, _time.GetElapsedTime(_decidedAt)).Usage.Remaining : null;

    protected override Lease CreateLease(Decision decision, Action? release)
    {
        (_usage, _decidedAt) = (decision.Usage, _time.GetTimestamp());
        RateLimitStatus? status = null;
        if (decision.Usage is { } usage)
        {
            status = new RateLimitStatus(_rule.Limit, usage.Remaining, RoundUp(usage.ResetAfter));
            request.Note(status, decision.IsGranted);
        }

        return new Lease(decision.IsGranted, decision.IsGranted ? null : RoundUp(decision.RetryAfter), status, release);
    }

    /// <summary>Headers have whole seconds, and applications get them with a cast. A client that comes back too early is refused again.</summary>
    private static TimeSpan RoundUp(TimeSpan time) => TimeSpan.FromSeconds(int.CreateSaturating(Math.Ceiling(time.TotalSeconds)));
}
