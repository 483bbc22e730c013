using System.Threading.RateLimiting;
using Gossip.RateLimiting.Counting;

namespace Gossip.RateLimiting.Limiters;

/// <summary>A checked copy of the framework's options.</summary>
internal sealed record Policy(Rule Rule, int QueueLimit, QueueProcessingOrder Order)
{
    public int QueueLimit { get; } = QueueLimit >= 0 ? QueueLimit : throw new ArgumentException($"QueueLimit is {QueueLimit}. Set it to 0 or more.");

    public static Policy Of(ConcurrencyLimiterOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new Policy(Rule.Of(options), options.QueueLimit, options.QueueProcessingOrder);
    }

    public static Policy Of(FixedWindowRateLimiterOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new Policy(Rule.Of(options), options.QueueLimit, options.QueueProcessingOrder);
    }

    public static Policy Of(SlidingWindowRateLimiterOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new Policy(Rule.Of(options), options.QueueLimit, options.QueueProcessingOrder);
    }

    public static Policy Of(TokenBucketRateLimiterOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return new Policy(Rule.Of(options), options.QueueLimit, options.QueueProcessingOrder);
    }
}
