using System.Net;
using System.Threading.RateLimiting;
using Gossip.RateLimiting.Tests.Samples;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.RateLimiting.Tests;

/// <summary>The framework's middleware in real hosts, on a network in memory.</summary>
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class MiddlewareTests : IAsyncDisposable
{
    private readonly HostFixture _fixture = new();
    private readonly List<(IHost Host, RequestDelegate Pipeline)> _instances = [];
    private readonly string _name = $"{Guid.NewGuid():N}";
    private RequestDelegate _page = _ => Task.CompletedTask;
    private int _started;

    public ValueTask DisposeAsync() => _fixture.DisposeAsync();

    [Test]
    public async Task Each_kind_of_policy_admits_30_of_120_on_three_hosts([Values] Kind kind)
    {
        TimeSpan day = TimeSpan.FromDays(1);
        await StartAsync(3, limiters => _ = kind switch
        {
            Kind.FixedWindow => limiters.AddGossipFixedWindowLimiter("api", ThirtyADay),
            Kind.SlidingWindow => limiters.AddGossipSlidingWindowLimiter("api", own => (own.PermitLimit, own.Window, own.SegmentsPerWindow) = (30, day, 4)),
            _ => limiters.AddGossipTokenBucketLimiter("api", own => (own.TokenLimit, own.ReplenishmentPeriod, own.TokensPerPeriod) = (30, day, 1)),
        });

        Assert.That(await SendAsync(120), Is.EqualTo(30));
    }

    [Test]
    public async Task Each_address_and_each_policy_has_its_own_count()
    {
        static string? Address(HttpContext context) => context.Connection.RemoteIpAddress?.ToString();
        await StartAsync(2, limiters => limiters.AddGossipFixedWindowLimiter("api", ThirtyADay, Address).AddGossipFixedWindowLimiter("other", ThirtyADay, Address));

        int[] admitted = [await SendAsync(40), await SendAsync(40, from: "10.1.1.1"), await SendAsync(40, from: "10.1.1.2"), await SendAsync(40, "other")];
        Assert.That(admitted, Has.All.EqualTo(30));
    }

    [Test]
    public async Task A_shared_global_limiter_counts_each_request_once()
    {
        await StartAsync(2, limiters => RateLimitSamples.AddGlobalLimit(limiters.AddGossipFixedWindowLimiter("api", ThirtyADay)));

        Assert.That((await SendAsync(40), await SendAsync(1000, policy: null)), Is.EqualTo((30, 960)));
    }

    [Test]
    public async Task A_global_limiter_of_the_framework_counts_each_request_once()
    {
        await StartAsync(1, limiters => limiters.AddGossipFixedWindowLimiter("api", ThirtyADay).GlobalLimiter = PartitionedRateLimiter.Create<HttpContext, int>(
            _ => RateLimitPartition.GetFixedWindowLimiter(0, _ => new() { PermitLimit = 20, Window = TimeSpan.FromDays(1) })));

        Assert.That(await SendAsync(40), Is.EqualTo(20));
    }

    [Test]
    public async Task Each_member_of_a_chain_counts_a_request_once([Values] bool sharedFirst, [Values] bool asGlobal, [Values(20, 40)] int local)
    {
        await StartAsync(1, limiters =>
        {
            RateLimitPartition<int> Chain(HttpContext context) => RateLimitPartition.Get(0, _ =>
            {
                RateLimiter shared = context.RequestServices.GetRequiredService<SharedRateLimits>().CreateFixedWindowLimiter("quota", VirtualInstances.ThirtyAnHour);
                RateLimiter own = new FixedWindowRateLimiter(new() { PermitLimit = local, Window = TimeSpan.FromDays(1) });
                return sharedFirst ? RateLimiter.CreateChained(shared, own) : RateLimiter.CreateChained(own, shared);
            });
            limiters.AddPolicy("api", Chain).GlobalLimiter = asGlobal ? PartitionedRateLimiter.Create<HttpContext, int>(Chain) : null;
        });

        Assert.That(await SendAsync(50, asGlobal ? null : "api"), Is.EqualTo(Math.Min(local, 30)));
    }

    [Test]
    public async Task A_chain_is_not_idle_while_its_concurrency_limit_is_in_use()
    {
        await StartAsync(1, limiters => RateLimitSamples.AddChain(limiters));
        SharedRateLimits limits = _instances[0].Host.Services.GetRequiredService<SharedRateLimits>();
        using RateLimiter chain = RateLimiter.CreateChained(
            limits.CreateFixedWindowLimiter("quota", VirtualInstances.ThirtyAnHour), new ConcurrencyLimiter(new() { PermitLimit = 1 }));

        using RateLimitLease lease = await chain.AcquireAsync();

        Assert.That((lease.IsAcquired, chain.IdleDuration), Is.EqualTo((true, (TimeSpan?)null)));
        Assert.That(await SendAsync(120, "export"), Is.EqualTo(100));
    }

    [Test]
    public async Task A_concurrency_policy_admits_two_requests_on_three_hosts()
    {
        var finish = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _page = _ => finish.Task;
        await StartAsync(3, RateLimitSamples.AddConcurrencyLimit);
        Task<HttpContext>[] requests = [.. Enumerable.Range(0, 15).Select(request => RequestAsync(request, "reports"))];

        await Eventually.Async(() => requests.Count(request => request.IsCompleted) >= 13);
        finish.SetResult();

        Assert.That((await Task.WhenAll(requests)).Count(context => context.Response.StatusCode == StatusCodes.Status200OK), Is.EqualTo(2));
        await Eventually.Async(async () => await SendAsync(3, "reports") == 3);
    }

    [Test]
    public async Task The_headers_show_the_tightest_limit_and_a_refusal_says_when_to_retry()
    {
        _page = context =>
        {
            RateLimitSamples.WriteHeaders(context);
            return Task.CompletedTask;
        };
        await StartAsync(2, limiters =>
        {
            RateLimitSamples.AddGlobalLimit(limiters.AddGossipFixedWindowLimiter("api", own => (own.PermitLimit, own.Window) = (2, TimeSpan.FromDays(1))));
            RateLimitSamples.AddRejection(limiters);
        });

        HttpContext[] answers = [await RequestAsync(0, "api"), await RequestAsync(1, "api"), await RequestAsync(0, "api"), await RequestAsync(1, null)];

        Assert.That(
            answers.Select(answer => answer.Response)
                .Select(response => $"{response.StatusCode}: {response.Headers["X-RateLimit-Remaining"]} of {response.Headers["X-RateLimit-Limit"]}"),
            Is.EqualTo(new[] { "200: 1 of 2", "200: 0 of 2", "429: 0 of 2", "200: 996 of 1000" }));
        Assert.That($"{answers[0].Response.Headers["X-RateLimit-Reset"]}", Is.EqualTo("86400"));
        Assert.That(answers[2].Response.Headers.RetryAfter, Is.Not.Empty.And.EqualTo(answers[2].Response.Headers["X-RateLimit-Reset"]));
    }

    [Test]
    public async Task The_framework_drops_the_limiter_of_a_key_and_the_count_stays()
    {
        int created = 0;
        await StartAsync(1, limiters => limiters.AddPolicy("api", context => GossipRateLimitPartition.GetFixedWindowLimiter(context, "api", "key", _ =>
        {
            Interlocked.Increment(ref created);
            return new() { PermitLimit = 1, Window = TimeSpan.FromDays(1) };
        })));
        int admitted = 0;

        await Eventually.Async(async () => (admitted += await SendAsync(1)) > 0 && created > 1);
        Assert.That(admitted, Is.EqualTo(1));
    }

    [Test]
    public async Task Counts_survive_when_a_host_stops_as_soon_as_its_successor_has_started()
    {
        static void Configure(RateLimiterOptions limiters) => limiters.AddGossipFixedWindowLimiter("api", ThirtyADay);
        await StartAsync(1, Configure);
        for (int deployment = 0; deployment < 3; deployment++)
        {
            await SendAsync(7);
            await StartAsync(1, Configure);
            await _instances[0].Host.StopAsync();
            _instances.RemoveAt(0);
        }

        Assert.That(await SendAsync(40), Is.EqualTo(9));
    }

    [Test]
    public async Task The_metrics_show_the_owner_and_its_keys_and_are_documented()
    {
        await StartAsync(1, limiters => limiters.AddGossipFixedWindowLimiter("api", ThirtyADay));
        await SendAsync(1);
        Dictionary<string, long> values = [];
        using var metrics = MetricRecorder.OfMeter(
            "Gossip.RateLimiting", $"{_name}-0", measurement => values[measurement.Instrument.Name] = (long)measurement.Value);
        metrics.Observe();

        IEnumerable<string> documented = Repository.Read("docs/reference/telemetry.md").Split('\n')
            .Where(line => line.StartsWith("| `gossip.ratelimit.", StringComparison.Ordinal)).Select(row => row.Split('`')[1]);
        Assert.That(values.Keys, Is.EquivalentTo(documented));
        Assert.That((values["gossip.ratelimit.owner"], values["gossip.ratelimit.keys"]), Is.EqualTo((1L, 1L)));
    }

    [Test]
    public void Bad_options_name_the_option_and_its_value()
    {
        Assert.That(
            () => new RateLimiterOptions().AddGossipFixedWindowLimiter("api", options => options.PermitLimit = 5),
            Throws.ArgumentException.With.Message.Contains("Window is 00:00:00"));
        Assert.That(
            () => new RateLimiterOptions().AddGossipSlidingWindowLimiter("api", options => options.SegmentsPerWindow = 5000),
            Throws.ArgumentException.With.Message.Contains("SegmentsPerWindow is 5000"));
        Assert.That(
            () => _fixture.StartAsync(services => services.AddGossip(_fixture.Quick("a")).AddRateLimiting(options => options.MaximumKeys = 0)),
            Throws.ArgumentException.With.Message.Contains("MaximumKeys is 0"));
    }

    [Test]
    public void A_limiter_without_the_service_names_the_missing_call()
    {
        using ServiceProvider services = new ServiceCollection().BuildServiceProvider();

        Assert.That(
            () => GossipRateLimitPartition.GetFixedWindowLimiter(new DefaultHttpContext { RequestServices = services }, "api", null, _ => new()),
            Throws.InvalidOperationException.With.Message.Contains("AddRateLimiting()"));
    }

    private static void ThirtyADay(FixedWindowRateLimiterOptions options) => (options.PermitLimit, options.Window) = (30, TimeSpan.FromDays(1));

    private async Task StartAsync(int count, Action<RateLimiterOptions> configure)
    {
        for (int i = 0; i < count; i++)
        {
            IHost host = await _fixture.StartAsync(services => services.AddRateLimiter(configure).AddGossip(options =>
            {
                _fixture.Quick($"{_name}-{_started++}")(options);
                options.Seeds = [.. _instances.Select(instance => $"{instance.Host.Cluster().LocalMember.EndPoint}")];
            }).AddMessaging(options => options.StartTimeout = options.FlushTimeout = Patience.Limit).AddRateLimiting(options => options.Timeout = Patience.Limit));
            IApplicationBuilder application = new ApplicationBuilder(host.Services).UseRateLimiter();
            application.Run(_page);
            _instances.Add((host, application.Build()));
        }
    }

    /// <returns>How many requests were admitted.</returns>
    private async Task<int> SendAsync(int requests, string? policy = "api", string? from = null)
    {
        int admitted = 0;
        for (int request = 0; request < requests; request++)
        {
            admitted += (await RequestAsync(request, policy, from)).Response.StatusCode == StatusCodes.Status200OK ? 1 : 0;
        }

        return admitted;
    }

    private async Task<HttpContext> RequestAsync(int request, string? policy, string? from = null)
    {
        (IHost host, RequestDelegate pipeline) = _instances[request % _instances.Count];
        var context = new DefaultHttpContext { RequestServices = host.Services };
        context.Connection.RemoteIpAddress = from is null ? null : IPAddress.Parse(from);
        context.SetEndpoint(policy is null ? null : new Endpoint(null, new EndpointMetadataCollection(new EnableRateLimitingAttribute(policy)), policy));
        await pipeline(context);
        return context;
    }
}
