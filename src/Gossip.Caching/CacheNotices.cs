using Gossip.Messaging;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching;

/// <summary>
/// Follows the topics on which the caches of all instances announce changes, until it is disposed or the messenger closes. Handles one notice at a
/// time, those of one instance in the order in which it sent them.
/// </summary>
internal sealed class CacheNotices<T>(Messenger messenger, ILogger logger, string[] topics, Func<Received<T>, ValueTask> handle)
    : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private Task _running = Task.CompletedTask;

    /// <summary>Begins to follow the topics.</summary>
    /// <returns>
    /// A task that completes when the other instances know. If the messenger has not started yet, it completes immediately, because a cache can be
    /// created by a service that the host needs before it starts.
    /// </returns>
    public Task StartAsync()
    {
        var subscribed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        _running = RunAsync(subscribed, _stopping.Token);
        return subscribed.Task;
    }

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        _stopping.Cancel();
        await _running.ConfigureAwait(false);
    }

    private async Task RunAsync(TaskCompletionSource subscribed, CancellationToken cancellationToken)
    {
        try
        {
            Subscription<T> subscription = messenger.Subscribe<T>(MessageScope.Application);
            await using (subscription.ConfigureAwait(false))
            {
                foreach (string topic in topics)
                {
                    await subscription.AddAsync(topic, cancellationToken).ConfigureAwait(false);
                }

                subscribed.TrySetResult();
                await foreach (Received<T> received in subscription.ReadAsync(cancellationToken).ConfigureAwait(false))
                {
                    await HandleAsync(received).ConfigureAwait(false);
                }
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            // The cache or the messenger closes.
        }
        catch (Exception exception)
        {
            logger.DoesNotListen(topics[0], exception);
        }
        finally
        {
            subscribed.TrySetResult();
        }
    }

    private async ValueTask HandleAsync(Received<T> received)
    {
        try
        {
            if (received.Missed > 0)
            {
                logger.Missed(received.Missed, received.Publisher.Name, received.Topic);
            }

            await handle(received).ConfigureAwait(false);
        }
        catch (Exception exception)
        {
            logger.NotApplied(received.Publisher.Name, received.Topic, exception);
        }
    }
}
