using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;

namespace Gossip.RateLimiting.Limiters;

/// <summary>
/// The global limiter, which keeps any limiter from counting a request twice. The middleware first tries the global limiter and the endpoint's
/// without waiting, and asks both again if either refuses. A shared limiter refuses every such attempt, after those before it in a chain have
/// counted. So this one refuses first.
/// </summary>
/// <param name="limiter">The application's global limiter, if it has one.</param>
/// <param name="request">Learns which request the limiters decide on.</param>
internal sealed class AskedOnce(PartitionedRateLimiter<HttpContext>? limiter, CurrentRequest request) : PartitionedRateLimiter<HttpContext>
{
    public override RateLimiterStatistics? GetStatistics(HttpContext resource) => limiter?.GetStatistics(resource);

    protected override RateLimitLease AttemptAcquireCore(HttpContext resource, int permitCount)
    {
        if (limiter is null)
        {
            return resource.GetEndpoint()?.Metadata.GetMetadata<EnableRateLimitingAttribute>() is null ? Lease.Unlimited : Lease.Undecided;
        }

        return permitCount == 0 ? limiter.AttemptAcquire(resource, permitCount) : Lease.Undecided;
    }

    /// <summary>Not async, so that the current request also reaches the endpoint's limiter, which the caller asks next.</summary>
    protected override ValueTask<RateLimitLease> AcquireAsyncCore(HttpContext resource, int permitCount, CancellationToken cancellationToken)
    {
        request.Begin(resource);
        return limiter?.AcquireAsync(resource, permitCount, cancellationToken) ?? new(Lease.Unlimited);
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            limiter?.Dispose();
        }

        base.Dispose(disposing);
    }

    protected override async ValueTask DisposeAsyncCore()
    {
        await (limiter?.DisposeAsync() ?? default);
        await base.DisposeAsyncCore();
    }
}
