using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Jobs.Tests;

/// <summary>A build that starts the application must not do its work beside the real cluster.</summary>
public sealed class DesignTimeTests
{
    [Test]
    public async Task No_job_runs_under_a_design_time_tool()
    {
        await using var hosts = new HostFixture();
        IHost host = await hosts.StartAsync(services => services.AddHostedServiceOnOneInstance<Endless>().AddGossip().ConfigureHosting(hosting => hosting.DesignTime = true));

        await host.Services.GetServices<IHostedService>().OfType<BackgroundService>().Single().ExecuteTask!.WaitAsync(Patience.Limit);

        Assert.That(hosts.Log.Entries.Select(entry => entry.Text), Has.None.Contains("has the job"));
    }

    internal sealed class Endless : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.Delay(Timeout.Infinite, stoppingToken);
    }
}
