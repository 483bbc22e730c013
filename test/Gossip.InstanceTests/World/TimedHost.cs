using Microsoft.Extensions.Hosting;

namespace Gossip.InstanceTests.World;

/// <summary>A host whose <c>ShutdownTimeout</c> runs in virtual time.</summary>
internal sealed class TimedHost(IHost host, TimeSpan shutdownTimeout, TimeProvider time) : IHost, IAsyncDisposable
{
    public IServiceProvider Services => host.Services;

    public Task StartAsync(CancellationToken cancellationToken = default) => host.StartAsync(cancellationToken);

    public async Task StopAsync(CancellationToken cancellationToken = default)
    {
        using var overdue = new CancellationTokenSource(shutdownTimeout, time);
        await host.StopAsync(overdue.Token);
    }

    public void Dispose() => host.Dispose();

    public ValueTask DisposeAsync() => ((IAsyncDisposable)host).DisposeAsync();
}
