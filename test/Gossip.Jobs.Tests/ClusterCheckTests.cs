using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Jobs.Tests;

/// <summary>A job that adds a cluster beside the application's causes a warning.</summary>
public sealed class ClusterCheckTests : IAsyncDisposable
{
    private readonly HostFixture _hosts = new();

    private string[] Warnings => [.. _hosts.Log.Entries.Where(entry => entry.Id == 318).Select(entry => entry.Text)];

    public ValueTask DisposeAsync() => _hosts.DisposeAsync();

    [TestCase("", "shop")]
    [TestCase("shop", "")]
    public async Task A_job_that_misses_the_cluster_is_named_once_with_the_cure(string ofApplication, string ofJob)
    {
        await StartAsync(services =>
        {
            AddCluster(services, ofApplication);
            AddJob(services, ofJob);
            AddJob(services, ofJob);
        });

        Assert.That(Warnings, Has.One.Items);
        Assert.That(Warnings[0], Does.Contain($"Idle has the Cluster \"{ofJob}\"").And.Contain($"Set its Cluster to \"{ofApplication}\":"));
    }

    [Test]
    public async Task A_job_in_the_only_cluster_causes_no_warning([Values("", "shop")] string cluster)
    {
        await StartAsync(services => AddJob(services, cluster));

        Assert.That(Warnings, Is.Empty);
    }

    [Test]
    public async Task A_cluster_that_the_application_adds_too_causes_no_warning([Values] bool isJobFirst)
    {
        await StartAsync(services =>
        {
            if (isJobFirst)
            {
                AddJob(services, "shop");
            }

            AddCluster(services, "");
            AddCluster(services, "shop");
            AddJob(services, "shop");
        });

        Assert.That(Warnings, Is.Empty);
    }

    private static void AddCluster(IServiceCollection services, string name)
    {
        if (name.Length == 0)
        {
            services.AddGossip();
        }
        else
        {
            services.AddGossip(name);
        }
    }

    private static void AddJob(IServiceCollection services, string cluster) =>
        services.AddHostedServiceOnOneInstance<Idle>(job => job.Cluster = cluster);

    private Task<IHost> StartAsync(Action<IServiceCollection> configure) =>
        _hosts.StartAsync(services => configure(services.ConfigureAll(_hosts.Quick("a"))));

    private sealed class Idle : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.CompletedTask;
    }
}
