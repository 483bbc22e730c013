using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.ServiceDiscovery.Tests;

/// <summary>Services follow the health checks of their host.</summary>
[Parallelizable(ParallelScope.All)]
public sealed class HealthPublicationTests
{
    private readonly HostFixture _hosts = new();
    private volatile bool _isReady;

    [TearDown]
    public async Task TearDown() => await _hosts.DisposeAsync();

    [Test]
    public async Task Services_are_published_only_while_health_checks_pass()
    {
        IHost host = await _hosts.StartAsync(services =>
        {
            services.AddHealthChecks()
                .AddCheck("database", () => _isReady ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(), tags: ["ready"])
                .AddCheck("other", () => HealthCheckResult.Unhealthy());
            services.AddGossip(_hosts.Quick("a")).PublishService("orders", 8080).PublishWhileHealthy("ready", TimeSpan.FromMilliseconds(20));
        });
        Assert.That(Published(host), Is.Empty);

        _isReady = true;
        await Eventually.Async(() => Published(host).Count == 1);

        _isReady = false;
        await Eventually.Async(() => Published(host).Count == 0);
    }

    [Test]
    public async Task The_join_brings_a_check_without_waiting_for_the_interval()
    {
        Cluster peer = await _hosts.StartPeerAsync("peer");
        IHost host = await _hosts.StartAsync(services =>
        {
            services.AddHealthChecks().AddGossip(tags: ["ready"]);
            services.AddGossip(_hosts.Quick("a")).PublishService("orders", 8080).PublishWhileHealthy("ready", TimeSpan.FromHours(1))
                .Configure(options => options.Seeds = [$"{_hosts.NextEndPoint()}"])
                .ConfigureHosting(hosting => hosting.AloneStatus = HealthStatus.Unhealthy);
        });
        Assert.That(Published(host), Is.Empty);

        await peer.JoinAsync([$"{host.Cluster().LocalMember.EndPoint}"]);

        await Eventually.Async(() => Published(host).Count == 1);
    }

    [Test]
    public async Task The_periodic_checks_go_on_after_the_join()
    {
        _isReady = true;
        Cluster peer = await _hosts.StartPeerAsync("peer");
        IHost host = await _hosts.StartAsync(services =>
        {
            services.AddHealthChecks()
                .AddCheck("database", () => _isReady ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(), tags: ["ready"]);
            services.AddGossip(_hosts.Quick("a")).PublishService("orders", 8080)
                .PublishWhileHealthy("ready", TimeSpan.FromMilliseconds(20));
        });
        await peer.JoinAsync([$"{host.Cluster().LocalMember.EndPoint}"]);

        _isReady = false;
        await Eventually.Async(() => Published(host).Count == 0);

        _isReady = true;
        await Eventually.Async(() => Published(host).Count == 1);
    }

    [Test]
    public async Task Withdrawn_services_stay_withdrawn_when_the_metadata_changes()
    {
        IHost host = await _hosts.StartAsync(services =>
        {
            services.AddHealthChecks().AddCheck("database", () => _isReady ? HealthCheckResult.Healthy() : HealthCheckResult.Unhealthy(), tags: ["ready"]);
            services.AddGossip(_hosts.Quick("a")).PublishService("orders", 8080).PublishWhileHealthy("ready", TimeSpan.FromMilliseconds(20));
        });

        await host.Services.GetRequiredService<Cluster>().UpdateMetadataAsync("leader"u8.ToArray());
        await Task.Delay(100);
        Assert.That(Published(host), Is.Empty);

        _isReady = true;
        await Eventually.Async(() => Published(host).Count == 1);
        Assert.That(ServiceRecord.ApplicationPart(host.Services.GetRequiredService<Cluster>().LocalMember.Metadata.Span).ToArray(), Is.EqualTo("leader"u8.ToArray()));
    }

    [Test]
    public async Task A_check_that_cannot_be_created_withdraws_the_services_until_it_can()
    {
        IHost host = await _hosts.StartAsync(services =>
        {
            services.AddHealthChecks().Add(new HealthCheckRegistration(
                "database", _ => _isReady ? new Healthy() : throw new IOException("The database is down."), failureStatus: null, tags: ["ready"]));
            services.AddGossip(_hosts.Quick("a")).PublishService("orders", 8080).PublishWhileHealthy("ready", TimeSpan.FromMilliseconds(20));
        });
        Assert.That(Published(host), Is.Empty);

        _isReady = true;

        await Eventually.Async(() => Published(host).Count == 1);
    }

    [Test]
    [Category("Long")]
    public async Task A_check_that_never_ends_does_not_delay_the_shutdown_of_the_host()
    {
        var never = new TaskCompletionSource<HealthCheckResult>();
        IHost host = await _hosts.StartAsync(services =>
        {
            services.AddHealthChecks().AddAsyncCheck("database", () => _isReady ? never.Task : Task.FromResult(HealthCheckResult.Healthy()), tags: ["ready"]);
            services.AddGossip(_hosts.Quick("a")).PublishService("orders", 8080).PublishWhileHealthy("ready", TimeSpan.FromMilliseconds(20));
        });
        _isReady = true;
        await Task.Delay(100);

        await host.StopAsync().WaitAsync(TimeSpan.FromSeconds(8));
    }

    private sealed class Healthy : IHealthCheck
    {
        public Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default) =>
            Task.FromResult(HealthCheckResult.Healthy());
    }

    private static IReadOnlyList<PublishedEndpoint> Published(IHost host) =>
        ServiceRecord.Read(host.Services.GetRequiredService<Cluster>().LocalMember.Metadata.Span);
}
