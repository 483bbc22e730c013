using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Http;

namespace Gossip.RateLimiting.Limiters;

/// <summary>
/// Keeps a global limiter from counting a request twice. The middleware first tries the global limiter and the endpoint's without waiting, and
/// asks both again if either refuses. A shared limiter refuses every such attempt. So this one does too, without asking.
/// </summary>
internal sealed class AskedOnce(PartitionedRateLimiter<HttpContext> limiter) : PartitionedRateLimiter<HttpContext>
{
    public override RateLimiterStatistics? GetStatistics(HttpContext resource) => limiter.GetStatistics(resource);

    protected override RateLimitLease AttemptAcquireCore(HttpContext resource, int permitCount) =>
        permitCount == 0 ? limiter.AttemptAcquire(resource, permitCount) : Lease.Undecided;

    protected override ValueTask<RateLimitLease> AcquireAsyncCore(HttpContext resource, int permitCount, CancellationToken cancellationToken) =>
        limiter.AcquireAsync(resource, permitCount, cancellationToken);

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            limiter.Dispose();
        }

        base.Dispose(disposing);
    }

    protected override async ValueTask DisposeAsyncCore()
    {
        await limiter.DisposeAsync();
        await base.DisposeAsyncCore();
    }
}
