using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.Hosting;

namespace Gossip.Jobs.Running;

/// <summary>Runs a job in the host, which treats its exceptions as those of any background service.</summary>
[SuppressMessage("Usage", "CA2213", Justification = "The source has no timer, and a host may be stopped again after its disposal.")]
internal sealed class JobHost(Job job) : BackgroundService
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

    protected override Task ExecuteAsync(CancellationToken stoppingToken) => job.RunAsync(stoppingToken, _aborting.Token);
}
