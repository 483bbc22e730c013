using System.Net;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Wiring;

/// <summary>Rate limits with the one line, and no other call.</summary>
public sealed class RateLimitTests
{
    [Test]
    public async Task A_limiter_of_Gossip_counts_for_all_instances()
    {
        static void Limit(RateLimiterOptions limiters) =>
            limiters.AddGossipFixedWindowLimiter("page", limit => (limit.PermitLimit, limit.Window) = (2, TimeSpan.FromDays(1)));

        Assert.That(await AdmittedOfSixAsync(Limit), Is.EqualTo(2));
    }

    [Test]
    public async Task The_frameworks_own_limiters_go_on_counting_for_each_instance()
    {
        static void Limit(RateLimiterOptions limiters)
        {
            limiters.AddFixedWindowLimiter("page", limit => (limit.PermitLimit, limit.Window) = (100, TimeSpan.FromDays(1)));
            limiters.GlobalLimiter = PartitionedRateLimiter.Create<HttpContext, int>(
                _ => RateLimitPartition.GetFixedWindowLimiter(0, _ => new() { PermitLimit = 2, Window = TimeSpan.FromDays(1) }));
        }

        Assert.That(await AdmittedOfSixAsync(Limit), Is.EqualTo(4));
    }

    /// <summary>Sends three requests to each of two instances.</summary>
    private static async Task<int> AdmittedOfSixAsync(Action<RateLimiterOptions> limit)
    {
        await using var apps = new Applications();
        WebApplication first = await StartAsync(apps.Production()), second = await StartAsync(apps.Production(first));
        int admitted = 0;
        foreach (WebApplication app in new[] { first, second, first, second, first, second })
        {
            using HttpResponseMessage answer = await apps.Browser.GetAsync(new Uri(app.Urls.Single()));
            Assert.That(answer.StatusCode, Is.AnyOf(HttpStatusCode.OK, HttpStatusCode.ServiceUnavailable));
            admitted += answer.IsSuccessStatusCode ? 1 : 0;
        }

        return admitted;

        async Task<WebApplication> StartAsync(string[] settings)
        {
            WebApplication app = apps.Build(
                builder => builder.AddGossip().Services.AddRateLimiter(limit).Configure<RateLimiting.SharedRateLimitOptions>(options => options.Timeout = Patience.Limit), settings);
            app.UseRateLimiter();
            app.MapGet("/", () => "Welcome").RequireRateLimiting("page");
            await app.StartAsync().WaitAsync(Patience.Limit);
            return app;
        }
    }
}
