using Gossip.Messaging;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching.Notices;

/// <summary>A cache, as <see cref="NoticeListener"/> sees it.</summary>
internal interface INoticeTarget
{
    /// <summary>Applies a change that any instance, this one included, has announced.</summary>
    ValueTask ApplyAsync(Received<byte[]> notice, CancellationToken cancellationToken);

    /// <summary>Invalidates all entries, on this instance only.</summary>
    ValueTask ClearAsync();
}

/// <summary>
/// Follows the topics on which the instances of this application announce changes, until it is disposed or the messenger closes. Handles one notice
/// at a time, those of one instance in the order in which it sent them.
/// </summary>
internal sealed class NoticeListener : IAsyncDisposable
{
    private readonly CancellationTokenSource _stopping = new();
    private readonly TaskCompletionSource _subscribed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly INoticeTarget _cache;
    private readonly ILogger _logger;
    private readonly Task _running;

    /// <summary>The publisher of the last gap of unknown size, until it is heard again. One cause can give several such gaps.</summary>
    private string? _lastGap;

    public NoticeListener(Messenger messenger, string[] topics, INoticeTarget cache, ILogger logger)
    {
        _cache = cache;
        _logger = logger;
        _running = RunAsync(messenger, topics, _stopping.Token);
    }

    /// <summary>Completes when the other instances know the subscription, and immediately before the host starts.</summary>
    public Task Subscribed => _subscribed.Task;

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        _stopping.Cancel();
        await _running.ConfigureAwait(false);
    }

    private async Task RunAsync(Messenger messenger, string[] topics, CancellationToken cancellationToken)
    {
        try
        {
            Subscription<byte[]> subscription = messenger.Subscribe<byte[]>(MessageScope.Application);
            await using (subscription.ConfigureAwait(false))
            {
                foreach (string topic in topics)
                {
                    await subscription.AddAsync(topic, cancellationToken).ConfigureAwait(false);
                }

                _subscribed.TrySetResult();
                await foreach (Received<byte[]> received in subscription.ReadAsync(cancellationToken).ConfigureAwait(false))
                {
                    await HandleAsync(received, cancellationToken).ConfigureAwait(false);
                }
            }
        }
        catch (Exception exception) when (exception is OperationCanceledException or ObjectDisposedException)
        {
            // The cache or the messenger closes.
        }
        catch (Exception exception)
        {
            _logger.DoesNotListen(topics[0], exception);
        }
        finally
        {
            _subscribed.TrySetResult();
        }
    }

    private async ValueTask HandleAsync(Received<byte[]> received, CancellationToken cancellationToken)
    {
        try
        {
            Log(received);
            if (received.Missed > 0)
            {
                await _cache.ClearAsync().ConfigureAwait(false);
            }
            else
            {
                await _cache.ApplyAsync(received, cancellationToken).ConfigureAwait(false);
            }
        }
        catch (Exception exception)
        {
            cancellationToken.ThrowIfCancellationRequested();
            _logger.NotApplied(received.Publisher.Name, received.Topic, exception);
        }
    }

    private void Log(Received<byte[]> received)
    {
        string publisher = received.Publisher.Name;
        if (received.IsEstimate)
        {
            LogLevel level = publisher == _lastGap ? LogLevel.Debug : LogLevel.Information;
            _logger.MayHaveMissed(level, publisher);
            _lastGap = publisher;
        }
        else if (received.Missed > 0)
        {
            _logger.Missed(publisher, received.Topic, received.Missed);
        }
        else if (publisher == _lastGap)
        {
            _lastGap = null;
        }
    }
}
