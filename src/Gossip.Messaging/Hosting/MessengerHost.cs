using Gossip.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.Messaging.Hosting;

/// <summary>Runs a messenger in the host. It starts right after the node, and closes after all other services have stopped, before the node.</summary>
internal sealed class MessengerHost(string name, IServiceProvider services) : IHostedLifecycleService, IMessengerAccessor, IAsyncDisposable
{
    private readonly TaskCompletionSource<Messenger> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <inheritdoc />
    public Messenger? Current => _started.Task.IsCompletedSuccessfully ? _started.Task.Result : null;

    /// <summary>The messenger, for callers that cannot wait until it has started.</summary>
    public Messenger Required => Current ?? throw new InvalidOperationException(
        $"The messenger has not started yet. It starts with the host, before any hosted service. Services that are created earlier, such as hosted "
        + $"services, must use {nameof(IMessengerAccessor)} instead of {nameof(Messenger)}.");

    /// <inheritdoc />
    public Task<Messenger> WaitUntilStartedAsync(CancellationToken cancellationToken = default) => _started.Task.WaitAsync(cancellationToken);

    /// <inheritdoc />
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        try
        {
            Cluster cluster = await services.GetRequiredKeyedService<IClusterAccessor>(name).WaitUntilStartedAsync(cancellationToken);
            _started.TrySetResult(Messenger.Start(cluster, services.GetRequiredService<IOptionsMonitor<MessengerOptions>>().Get(name)));
        }
        catch (Exception exception)
        {
            _started.TrySetException(exception);
            // Marks the exception as observed, because the host reports it as well.
            _ = _started.Task.Exception;
            throw;
        }
    }

    /// <inheritdoc />
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc />
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc />
    public Task StoppingAsync(CancellationToken cancellationToken) => Current?.LinkForEarlyWritesAsync(cancellationToken) ?? Task.CompletedTask;

    /// <inheritdoc />
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc />
    public async Task StoppedAsync(CancellationToken cancellationToken) => await DisposeAsync();

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        _started.TrySetCanceled();
        if (Current is { } messenger)
        {
            await messenger.DisposeAsync();
        }
    }
}
