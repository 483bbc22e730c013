using Microsoft.Extensions.Hosting;

namespace Gossip.InstanceTests.World;

/// <summary>
/// Takes requests from its start on. At its stop, those that are under way go on for a while. It also stands for the console.
/// </summary>
/// <param name="clock">The clock.</param>
/// <param name="visit">Makes requests until the token is cancelled.</param>
internal sealed class WebServer(ProcessClock clock, Func<CancellationToken, Task> visit) : IHostedService, IHostLifetime, IDisposable
{
    private readonly CancellationTokenSource _closing = new();
    private Task _visiting = Task.CompletedTask;

    public bool IsOpen { get; private set; }

    /// <summary>Whether the host has begun to start. Before that, a signal ends the process.</summary>
    public bool HandlesSignals { get; private set; }

    /// <summary>In seconds.</summary>
    public double Drain { get; set; }

    public Task StartAsync(CancellationToken cancellationToken)
    {
        IsOpen = true;
        _visiting = visit(_closing.Token);
        return Task.CompletedTask;
    }

    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await clock.WaitAsync(IsOpen ? Drain : 0);
        IsOpen = false;
        await _closing.CancelAsync();
        await _visiting;
    }

    public void Dispose() => _closing.Dispose();

    Task IHostLifetime.WaitForStartAsync(CancellationToken cancellationToken)
    {
        HandlesSignals = true;
        return Task.CompletedTask;
    }

    Task IHostLifetime.StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
