using System.Threading.RateLimiting;
using Gossip.RateLimiting.Counting;
using Gossip.RateLimiting.Limiters;
using Gossip.RateLimiting.Sharing;

namespace Gossip.RateLimiting;

/// <summary>Creates limiters that count for all instances of the application, for use outside the middleware. <c>AddRateLimiting</c> adds this service.</summary>
/// <remarks>
/// Call <see cref="RateLimiter.AcquireAsync"/>: <see cref="RateLimiter.AttemptAcquire"/> cannot wait for another instance, and always fails.
/// </remarks>
public sealed class SharedRateLimits
{
    private readonly Participant _participant;
    private readonly CurrentRequest _request;
    private readonly Queues _timedQueues;
    private readonly Queues _heldQueues;

    internal SharedRateLimits(Participant participant, CurrentRequest? request = null)
    {
        (_participant, _request) = (participant, request ?? new CurrentRequest());
        Action<Exception> timerFailed = participant.Supervisor.TimerFailed;
        _timedQueues = new Queues(question => participant.Decider.DecideAsync(question), participant.Time, timerFailed);
        _heldQueues = new Queues(participant.Holder.DecideAsync, participant.Time, timerFailed);
    }

    /// <summary>Creates a limiter with a fixed window.</summary>
    /// <param name="key">What is counted. Limiters of the same kind with the same key and period share their permits.</param>
    /// <param name="options">The options; copied. Permits always come back by themselves.</param>
    /// <returns>The limiter.</returns>
    /// <exception cref="ArgumentException">An option is not valid. The message names it.</exception>
    public RateLimiter CreateFixedWindowLimiter(string key, FixedWindowRateLimiterOptions options) => Create(key, Policy.Of(options));

    /// <summary>Creates a limiter with a sliding window.</summary>
    /// <param name="key">What is counted. Limiters of the same kind with the same key and period share their permits.</param>
    /// <param name="options">The options; copied. Permits always come back by themselves.</param>
    /// <returns>The limiter.</returns>
    /// <exception cref="ArgumentException">An option is not valid. The message names it.</exception>
    public RateLimiter CreateSlidingWindowLimiter(string key, SlidingWindowRateLimiterOptions options) => Create(key, Policy.Of(options));

    /// <summary>Creates a limiter with a token bucket.</summary>
    /// <param name="key">What is counted. Limiters of the same kind with the same key and period share their permits.</param>
    /// <param name="options">The options; copied. Permits always come back by themselves.</param>
    /// <returns>The limiter.</returns>
    /// <exception cref="ArgumentException">An option is not valid. The message names it.</exception>
    public RateLimiter CreateTokenBucketLimiter(string key, TokenBucketRateLimiterOptions options) => Create(key, Policy.Of(options));

    /// <summary>Creates a concurrency limiter. Its permits return when their lease is disposed, or their instance ends.</summary>
    /// <param name="key">What is counted. Concurrency limiters with the same key share their permits.</param>
    /// <param name="options">The options; copied.</param>
    /// <returns>The limiter.</returns>
    /// <exception cref="ArgumentException">An option is not valid. The message names it.</exception>
    public RateLimiter CreateConcurrencyLimiter(string key, ConcurrencyLimiterOptions options) => Create(key, Policy.Of(options));

    internal RateLimiter Create(string key, Policy policy, bool isPartition = false)
    {
        ArgumentNullException.ThrowIfNull(key);
        var hash = Key.Of(key, policy.Rule.Pace);
        return policy.Rule.IsConcurrency
            ? new HeldLimiter(hash, policy, _heldQueues, _participant.Time, _participant.Holder) { IsPartition = isPartition }
            : new TimedLimiter(hash, policy, _timedQueues, _participant.Time, _request) { IsPartition = isPartition };
    }
}
