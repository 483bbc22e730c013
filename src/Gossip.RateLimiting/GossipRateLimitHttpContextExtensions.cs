using Gossip.RateLimiting;
using Gossip.RateLimiting.Limiters;

namespace Microsoft.AspNetCore.Http;

/// <summary>Tells a request how much of its shared rate limits is left.</summary>
public static class GossipRateLimitHttpContextExtensions
{
    /// <summary>Returns the state of the shared rate limit that has refused this request, or else of the one with the fewest remaining permits.</summary>
    /// <param name="context">A request that has passed <c>UseRateLimiter()</c>, or was rejected by it.</param>
    /// <returns>The state; <see langword="null"/> if no shared rate limit has decided, or the instance that counts is too old to tell.</returns>
    public static RateLimitStatus? GetRateLimitStatus(this HttpContext context)
    {
        ArgumentNullException.ThrowIfNull(context);
        return context.Features.Get<CurrentRequest.Feature>()?.Status;
    }
}
