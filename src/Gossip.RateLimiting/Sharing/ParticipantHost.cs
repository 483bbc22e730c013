using Microsoft.Extensions.Hosting;

namespace Gossip.RateLimiting.Sharing;

/// <summary>
/// Has the host create the participant before the messenger starts. Retires and ends it after the web server has drained.
/// </summary>
internal sealed class ParticipantHost(Participant participant) : IHostedLifecycleService
{
    private bool _hasStarted;

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken)
    {
        _hasStarted = true;
        return Task.CompletedTask;
    }

    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => _hasStarted ? participant.RetireAsync() : Task.CompletedTask;

    public async Task StoppedAsync(CancellationToken cancellationToken) => await participant.DisposeAsync();
}
