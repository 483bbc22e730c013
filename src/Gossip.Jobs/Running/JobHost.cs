using System.Diagnostics.CodeAnalysis;
using Gossip.Hosting;
using Microsoft.Extensions.Hosting;

namespace Gossip.Jobs.Running;

/// <summary>Runs a job in the host, which treats its exceptions as those of any background service.</summary>
[SuppressMessage("Usage", "CA2213", Justification = "The source has no timer, and a host may be stopped again after its disposal.")]
internal sealed class JobHost(Job job, GossipHostingOptions hosting) : BackgroundService
{
    private readonly CancellationTokenSource _aborting = new();

    public override async Task StopAsync(CancellationToken cancellationToken)
    {
        await base.StopAsync(cancellationToken);

        // The job has ended, or the host's time is over.
        _aborting.Cancel();
    }

    public override void Dispose()
    {
        base.Dispose();
        _aborting.Cancel();
    }

    /// <summary>At design time the node is alone, and would take every job beside the real cluster.</summary>
    protected override Task ExecuteAsync(CancellationToken stoppingToken) => hosting.DesignTime ? Task.CompletedTask : job.RunAsync(stoppingToken, _aborting.Token);
}
