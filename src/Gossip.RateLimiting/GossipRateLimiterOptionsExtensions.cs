using System.Threading.RateLimiting;
using Gossip.RateLimiting;
using Gossip.RateLimiting.Limiters;
using Microsoft.AspNetCore.Http;

namespace Microsoft.AspNetCore.RateLimiting;

/// <summary>Adds policies that count for all instances of the application. They need <c>services.AddGossip(...).AddRateLimiting()</c>.</summary>
public static class GossipRateLimiterOptionsExtensions
{
    /// <summary>Adds a policy with a fixed window that counts for all instances.</summary>
    /// <param name="options">The options of the middleware.</param>
    /// <param name="policyName">The name of the policy.</param>
    /// <param name="configureOptions">Sets the limit.</param>
    /// <param name="partitionBy">Returns the user or address of a request, if each has its own limit. Requests without one share a limit.</param>
    /// <returns>The options of the middleware.</returns>
    /// <exception cref="ArgumentException">An option is not valid, or a policy has this name already.</exception>
    public static RateLimiterOptions AddGossipFixedWindowLimiter(
        this RateLimiterOptions options,
        string policyName,
        Action<FixedWindowRateLimiterOptions> configureOptions,
        Func<HttpContext, string?>? partitionBy = null) => Add(options, policyName, Policy.Of(Configure(configureOptions)), partitionBy);

    /// <summary>Adds a policy with a sliding window that counts for all instances.</summary>
    /// <param name="options">The options of the middleware.</param>
    /// <param name="policyName">The name of the policy.</param>
    /// <param name="configureOptions">Sets the limit.</param>
    /// <param name="partitionBy">Returns the user or address of a request, if each has its own limit. Requests without one share a limit.</param>
    /// <returns>The options of the middleware.</returns>
    /// <exception cref="ArgumentException">An option is not valid, or a policy has this name already.</exception>
    public static RateLimiterOptions AddGossipSlidingWindowLimiter(
        this RateLimiterOptions options,
        string policyName,
        Action<SlidingWindowRateLimiterOptions> configureOptions,
        Func<HttpContext, string?>? partitionBy = null) => Add(options, policyName, Policy.Of(Configure(configureOptions)), partitionBy);

    /// <summary>Adds a policy with a token bucket that counts for all instances.</summary>
    /// <param name="options">The options of the middleware.</param>
    /// <param name="policyName">The name of the policy.</param>
    /// <param name="configureOptions">Sets the limit.</param>
    /// <param name="partitionBy">Returns the user or address of a request, if each has its own limit. Requests without one share a limit.</param>
    /// <returns>The options of the middleware.</returns>
    /// <exception cref="ArgumentException">An option is not valid, or a policy has this name already.</exception>
    public static RateLimiterOptions AddGossipTokenBucketLimiter(
        this RateLimiterOptions options,
        string policyName,
        Action<TokenBucketRateLimiterOptions> configureOptions,
        Func<HttpContext, string?>? partitionBy = null) => Add(options, policyName, Policy.Of(Configure(configureOptions)), partitionBy);

    /// <summary>Adds a policy that limits the concurrent requests of all instances.</summary>
    /// <param name="options">The options of the middleware.</param>
    /// <param name="policyName">The name of the policy.</param>
    /// <param name="configureOptions">Sets the limit.</param>
    /// <param name="partitionBy">Returns the user or address of a request, if each has its own limit. Requests without one share a limit.</param>
    /// <returns>The options of the middleware.</returns>
    /// <exception cref="ArgumentException">An option is not valid, or a policy has this name already.</exception>
    public static RateLimiterOptions AddGossipConcurrencyLimiter(
        this RateLimiterOptions options,
        string policyName,
        Action<ConcurrencyLimiterOptions> configureOptions,
        Func<HttpContext, string?>? partitionBy = null) => Add(options, policyName, Policy.Of(Configure(configureOptions)), partitionBy);

    private static T Configure<T>(Action<T> configureOptions)
        where T : new()
    {
        ArgumentNullException.ThrowIfNull(configureOptions);
        var options = new T();
        configureOptions(options);
        return options;
    }

    private static RateLimiterOptions Add(RateLimiterOptions options, string policyName, Policy policy, Func<HttpContext, string?>? partitionBy)
    {
        ArgumentNullException.ThrowIfNull(options);
        Func<string, Policy> same = _ => policy;
        return options.AddPolicy(policyName, context => GossipRateLimitPartition.Get(context, policyName, partitionBy?.Invoke(context), same));
    }
}
