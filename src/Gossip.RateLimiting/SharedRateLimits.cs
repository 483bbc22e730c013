using System.Threading.RateLimiting;
using Gossip.RateLimiting.Counting;
using Gossip.RateLimiting.Limiters;
using Gossip.RateLimiting.Sharing;

namespace Gossip.RateLimiting;

/// <summary>Creates limiters that count for all instances of the application, for use outside the middleware. <c>AddRateLimiting</c> adds this service.</summary>
/// <remarks>
/// Call <see cref="RateLimiter.AcquireAsync"/>: <see cref="RateLimiter.AttemptAcquire"/> cannot wait for another instance, and always fails. The
/// limiters have no state of their own, and need not be disposed.
/// </remarks>
public sealed class SharedRateLimits
{
    private readonly Decider _decider;
    private readonly Queues _queues;

    internal SharedRateLimits(Participant participant) => (_decider, _queues) = (participant.Decider, new Queues(participant.Decider, participant.Time));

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

    internal RateLimiter Create(string key, Policy policy)
    {
        ArgumentNullException.ThrowIfNull(key);
        return new SharedLimiter(Key.Of(key, policy.Rule.Pace), policy, _decider, _queues);
    }
}
