using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.RateLimiting.Tests.Samples;

/// <summary>The code of docs/web/rate-limits.md.</summary>
internal static class RateLimitSamples
{
    public static void AddLimit(IServiceCollection services, IConfiguration configuration)
    {
        services.AddGossip(configuration.GetSection("Gossip")).AddRateLimiting();

        #region rate limits: a policy
        services.AddRateLimiter(limiters => limiters.AddGossipFixedWindowLimiter("api", options =>
        {
            options.PermitLimit = 30;
            options.Window = TimeSpan.FromMinutes(1);
        }));
        #endregion
    }

    public static void UseLimit(WebApplication app)
    {
        #region rate limits: an endpoint
        app.UseRateLimiter();
        app.MapGet("/prices", () => "...").RequireRateLimiting("api");
        #endregion
    }

    public static void AddLimitForEachUser(RateLimiterOptions limiters)
    {
        #region rate limits: for each user
        limiters.AddGossipTokenBucketLimiter("search", options =>
        {
            options.TokenLimit = 20;
            options.TokensPerPeriod = 5;
            options.ReplenishmentPeriod = TimeSpan.FromSeconds(10);
        }, partitionBy: context => context.User.Identity?.Name);
        #endregion
    }

    public static void AddGlobalLimit(RateLimiterOptions limiters)
    {
        #region rate limits: global
        limiters.GlobalLimiter = PartitionedRateLimiter.Create<HttpContext, string>(context =>
            GossipRateLimitPartition.GetFixedWindowLimiter(context, "by address", context.Connection.RemoteIpAddress?.ToString(),
                address => new FixedWindowRateLimiterOptions { PermitLimit = 1000, Window = TimeSpan.FromHours(1) }));
        #endregion
    }

    public static void AddChain(RateLimiterOptions limiters)
    {
        #region rate limits: chain
        limiters.AddPolicy("export", context => RateLimitPartition.Get(context.User.Identity?.Name ?? "", user => RateLimiter.CreateChained(
            new ConcurrencyLimiter(new ConcurrencyLimiterOptions { PermitLimit = 1 }),
            context.RequestServices.GetRequiredService<SharedRateLimits>().CreateFixedWindowLimiter(
                $"exports of {user}", new FixedWindowRateLimiterOptions { PermitLimit = 100, Window = TimeSpan.FromDays(1) }))));
        #endregion
    }

    public static void AddConcurrencyLimit(RateLimiterOptions limiters)
    {
        #region rate limits: concurrency
        limiters.AddGossipConcurrencyLimiter("reports", options => options.PermitLimit = 2);
        #endregion
    }

    #region rate limits: headers
    public static void WriteHeaders(HttpContext context)
    {
        if (context.GetRateLimitStatus() is { } status)
        {
            context.Response.Headers["X-RateLimit-Limit"] = $"{status.Limit}";
            context.Response.Headers["X-RateLimit-Remaining"] = $"{status.Remaining}";
            context.Response.Headers["X-RateLimit-Reset"] = $"{(int)status.ResetAfter.TotalSeconds}";
        }
    }
    #endregion

    public static void UseHeaders(WebApplication app)
    {
        #region rate limits: admitted
        app.UseRateLimiter();
        app.Use((context, next) =>
        {
            WriteHeaders(context);
            return next(context);
        });
        #endregion
    }

    public static void AddRejection(RateLimiterOptions limiters)
    {
        #region rate limits: rejected
        limiters.RejectionStatusCode = StatusCodes.Status429TooManyRequests;
        limiters.OnRejected = (rejected, _) =>
        {
            WriteHeaders(rejected.HttpContext);
            if (rejected.Lease.TryGetMetadata(MetadataName.RetryAfter, out TimeSpan wait))
            {
                rejected.HttpContext.Response.Headers.RetryAfter = $"{(int)wait.TotalSeconds}";
            }

            return ValueTask.CompletedTask;
        };
        #endregion
    }
}
