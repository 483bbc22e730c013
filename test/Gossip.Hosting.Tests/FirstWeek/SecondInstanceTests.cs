using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;

namespace Gossip.Hosting.Tests.FirstWeek;

/// <summary>The same application twice, with the same settings.</summary>
public sealed class SecondInstanceTests
{
    [Test]
    public async Task An_instance_whose_name_is_taken_is_not_ready([Values] bool isSeedTheNamesake)
    {
        await using var hosts = new HostFixture();
        IHost first = await StartAsync(hosts, "same");
        IHost other = await StartAsync(hosts, "other", first);
        await Eventually.Async(() => other.Cluster().AliveCount == 2 && first.Cluster().AliveCount == 2);

        IHost second = await StartAsync(hosts, "same", isSeedTheNamesake ? first : other);

        await Eventually.Async(() => isSeedTheNamesake ? second.Cluster().IsRefused && second.Cluster().JoinFailures.Count > 0 : second.Cluster() is { HasNamesake: true, AliveCount: > 1 });
        HealthReportEntry health = await CheckAsync(second);
        Assert.That(health.Status, Is.EqualTo(HealthStatus.Unhealthy));
        Assert.That(health.Description, Does.Contain("the same name as this node, 'same'").And.Contain("NodeName"));
        Assert.That((await CheckAsync(first)).Status, Is.Not.EqualTo(HealthStatus.Unhealthy));
    }

    private static Task<IHost> StartAsync(HostFixture hosts, string name, IHost? seed = null) => hosts.StartAsync(services =>
    {
        services.AddHealthChecks().AddGossip();
        services.AddGossip(hosts.Quick(name)).Configure(options => options.Seeds = seed is null ? [] : [$"{seed.Cluster().LocalMember.EndPoint}"]);
    });

    private static async Task<HealthReportEntry> CheckAsync(IHost host) =>
        (await host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync()).Entries["gossip"];
}
