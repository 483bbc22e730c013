using System.Threading.RateLimiting;
using Gossip.RateLimiting.Limiters;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.RateLimiting;

/// <summary>Like <see cref="RateLimitPartition"/>, but counted for all instances. For a global limiter, or a policy whose options depend on the request.</summary>
public static class GossipRateLimitPartition
{
    /// <summary>Defines a partition with a fixed window.</summary>
    /// <param name="context">The request.</param>
    /// <param name="name">The name of the limit. Limits with different names count separately.</param>
    /// <param name="key">The user or address that is counted. Requests without one share a count.</param>
    /// <param name="factory">Returns the options for the key. May be called for every request.</param>
    /// <returns>The partition.</returns>
    /// <exception cref="InvalidOperationException"><c>AddRateLimiting</c> was not called.</exception>
    public static RateLimitPartition<string> GetFixedWindowLimiter(
        HttpContext context, string name, string? key, Func<string, FixedWindowRateLimiterOptions> factory)
    {
        ArgumentNullException.ThrowIfNull(factory);
        return Get(context, name, key, own => Policy.Of(factory(own)));
    }

    /// <summary>Defines a partition with a sliding window.</summary>
    /// <param name="context">The request.</param>
    /// <param name="name">The name of the limit. Limits with different names count separately.</param>
    /// <param name="key">The user or address that is counted. Requests without one share a count.</param>
    /// <param name="factory">Returns the options for the key. May be called for every request.</param>
    /// <returns>The partition.</returns>
    /// <exception cref="InvalidOperationException"><c>AddRateLimiting</c> was not called.</exception>
    public static RateLimitPartition<string> GetSlidingWindowLimiter(
        HttpContext context, string name, string? key, Func<string, SlidingWindowRateLimiterOptions> factory)
    {
        ArgumentNullException.ThrowIfNull(factory);
        return Get(context, name, key, own => Policy.Of(factory(own)));
    }

    /// <summary>Defines a partition with a token bucket.</summary>
    /// <param name="context">The request.</param>
    /// <param name="name">The name of the limit. Limits with different names count separately.</param>
    /// <param name="key">The user or address that is counted. Requests without one share a count.</param>
    /// <param name="factory">Returns the options for the key. May be called for every request.</param>
    /// <returns>The partition.</returns>
    /// <exception cref="InvalidOperationException"><c>AddRateLimiting</c> was not called.</exception>
    public static RateLimitPartition<string> GetTokenBucketLimiter(
        HttpContext context, string name, string? key, Func<string, TokenBucketRateLimiterOptions> factory)
    {
        ArgumentNullException.ThrowIfNull(factory);
        return Get(context, name, key, own => Policy.Of(factory(own)));
    }

    /// <summary>Defines a partition with a concurrency limit.</summary>
    /// <param name="context">The request.</param>
    /// <param name="name">The name of the limit. Limits with different names count separately.</param>
    /// <param name="key">The user or address that is counted. Requests without one share a count.</param>
    /// <param name="factory">Returns the options for the key. May be called for every request.</param>
    /// <returns>The partition.</returns>
    /// <exception cref="InvalidOperationException"><c>AddRateLimiting</c> was not called.</exception>
    public static RateLimitPartition<string> GetConcurrencyLimiter(
        HttpContext context, string name, string? key, Func<string, ConcurrencyLimiterOptions> factory)
    {
        ArgumentNullException.ThrowIfNull(factory);
        return Get(context, name, key, own => Policy.Of(factory(own)));
    }

    internal static RateLimitPartition<string> Get(HttpContext context, string name, string? key, Func<string, Policy> policy)
    {
        ArgumentNullException.ThrowIfNull(context);
        ArgumentNullException.ThrowIfNull(name);
        SharedRateLimits limits = context.RequestServices.GetService<SharedRateLimits>() ?? throw new InvalidOperationException(
            $"The rate limit '{name}' counts for all instances, which needs a service. Add it: services.AddGossip(...).AddRateLimiting().");
        return new RateLimitPartition<string>($"{name}\0{key}", partition => limits.Create(partition, policy(key ?? ""), isPartition: true));
    }
}
