using System.Threading.RateLimiting;
using Gossip.RateLimiting.Counting;
using Gossip.RateLimiting.Sharing;

namespace Gossip.RateLimiting.Limiters;

/// <summary>The limiter of one key. It has no state, so it works after it was disposed, and any number of them share a count and a queue.</summary>
internal sealed class SharedLimiter(Key key, Policy policy, Decider decider, Queues queues) : RateLimiter
{
    /// <summary>
    /// The framework keeps the limiter of each key until it has been idle for 10 s, however many keys come. This lets it drop them at its next
    /// look, within 100 ms.
    /// </summary>
    public override TimeSpan? IdleDuration => TimeSpan.MaxValue;

    public override RateLimiterStatistics? GetStatistics() => null;

    /// <summary>Must not block, and so cannot ask the owner. The middleware continues with <see cref="RateLimiter.AcquireAsync"/>.</summary>
    protected override RateLimitLease AttemptAcquireCore(int permitCount)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(permitCount, policy.Rule.Limit);
        return Lease.Undecided;
    }

    protected override ValueTask<RateLimitLease> AcquireAsyncCore(int permitCount, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(permitCount, policy.Rule.Limit);
        return AcquireAsync(new Question(key, policy.Rule, permitCount), cancellationToken);
    }

    private async ValueTask<RateLimitLease> AcquireAsync(Question question, CancellationToken cancellationToken) => Lease.Of(
        policy.QueueLimit > 0 && question.Permits > 0 ? await queues.DecideAsync(question, policy, cancellationToken) : await decider.DecideAsync(question));
}
