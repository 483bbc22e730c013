using Gossip.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.Messaging.Hosting;

/// <summary>
/// Runs a messenger in the host. It starts right after the node, and the host goes on when it is ready. It stops after all other services, before
/// the node.
/// </summary>
internal sealed class MessengerHost(string name, IServiceProvider services) : IHostedLifecycleService, IMessengerAccessor, IClusterReadiness, IAsyncDisposable
{
    private readonly TaskCompletionSource<Messenger> _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Lazy<Messenger> _messenger = new(() => Messenger.Create(
        services.GetRequiredService<IOptionsMonitor<GossipOptions>>().Get(name), services.GetRequiredService<IOptionsMonitor<MessengerOptions>>().Get(name)));

    /// <inheritdoc />
    public Messenger? Current => _started.Task.IsCompletedSuccessfully ? _messenger.Value : null;

    /// <summary>The messenger, also before it has started.</summary>
    public Messenger Messenger => _messenger.Value;

    /// <inheritdoc />
    public string? NotReadyReason => Current?.State switch
    {
        null or MessengerState.Starting => "The messenger is still linking with the other members, or loading what they share.",
        MessengerState.Ready => null,
        _ => "The messenger is stopping.",
    };

    /// <inheritdoc />
    public Task<Messenger> WaitUntilStartedAsync(CancellationToken cancellationToken = default) => _started.Task.WaitAsync(cancellationToken);

    /// <inheritdoc />
    public async Task StartingAsync(CancellationToken cancellationToken)
    {
        try
        {
            Cluster cluster = await services.GetRequiredKeyedService<IClusterAccessor>(name).WaitUntilStartedAsync(cancellationToken);
            foreach (SharedPart part in services.GetKeyedServices<SharedPart>(name))
            {
                part.Open(services, Messenger);
            }

            // The container disposes in the reverse order of creation. So this stops the messenger before the node, even if it was injected earlier.
            _ = services.GetRequiredKeyedService<EarlyDisposal>(name);
            Messenger.Attach(cluster);
            _started.TrySetResult(Messenger);
        }
        catch (Exception exception)
        {
            _started.TrySetException(exception);
            // Marks the exception as observed, because the host reports it as well.
            _ = _started.Task.Exception;
            throw;
        }

        await Messenger.WaitUntilReadyAsync(cancellationToken);
    }

    /// <inheritdoc />
    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc />
    public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc />
    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc />
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc />
    public async Task StoppedAsync(CancellationToken cancellationToken) => await DisposeAsync();

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        _started.TrySetCanceled();
        if (_messenger.IsValueCreated)
        {
            await _messenger.Value.DisposeAsync();
        }
    }

    /// <summary>Disposes a <see cref="MessengerHost"/> before the container disposes the node.</summary>
    internal sealed class EarlyDisposal(MessengerHost host) : IAsyncDisposable
    {
        /// <inheritdoc />
        public ValueTask DisposeAsync() => host.DisposeAsync();
    }
}

/// <summary>Something that is opened before the messenger starts.</summary>
/// <param name="Open">Opens it.</param>
internal sealed record SharedPart(Action<IServiceProvider, Messenger> Open);
