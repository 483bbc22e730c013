using Gossip.Security;
using Gossip.TestSupport.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Messaging.Tests.Starting;

/// <summary>The start of a host whose seeds list all instances.</summary>
[Category("Medium")]
public sealed class HostedSeedCheckTests
{
    private readonly FakeTimeProvider _clock = new();

    [Test]
    public async Task A_wrong_key_holds_the_start_even_if_being_alone_is_healthy()
    {
        await using var hosts = new HostFixture();
        await using Cluster running = await Cluster.StartAsync(hosts.Options("old") with { Keyring = new Keyring(new byte[32]) });
        IHost host = hosts.Build(services => AddWithWrongKey(hosts, services));
        HealthCheckService health = host.Services.GetRequiredService<HealthCheckService>();
        using var abort = new CancellationTokenSource();

        Task start = host.StartAsync(abort.Token);
        await Eventually.Async(() => NamesTheKeyAfterAsync(health, seconds: 0.05));
        DateTimeOffset end = _clock.GetUtcNow().AddMinutes(3);
        await Eventually.Async(async () => await NamesTheKeyAfterAsync(health, seconds: 3) && _clock.GetUtcNow() > end);

        Assert.That(start.IsCompleted, Is.False);
        await abort.CancelAsync();
        await Task.WhenAny(start).WaitAsync(Patience.Limit);
    }

    private void AddWithWrongKey(HostFixture hosts, IServiceCollection services)
    {
        services.AddHealthChecks().AddGossip();
        services.AddGossip(hosts.Quick("new"))
            .Configure(options =>
            {
                options.TimeProvider = _clock;
                options.Keyring = new Keyring(new byte[16]);
                options.Seeds = ["10.0.0.1", "10.0.0.2"];
                options.SeedsListAll = true;
            })
            .ConfigureHosting(hosting => hosting.AloneStatus = HealthStatus.Healthy)
            .AddMessaging();
    }

    private async Task<bool> NamesTheKeyAfterAsync(HealthCheckService health, double seconds)
    {
        _clock.Advance(TimeSpan.FromSeconds(seconds));
        HealthReportEntry entry = (await health.CheckHealthAsync()).Entries.Single().Value;
        return entry.Status == HealthStatus.Unhealthy && entry.Description!.Contains("same key and ClusterName", StringComparison.Ordinal);
    }
}
