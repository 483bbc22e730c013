using Gossip.Messaging;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Gossip.Caching.Fusion;

/// <summary>Carries the notices of one FusionCache over a topic. The cache subscribes when it is created and unsubscribes when it is disposed.</summary>
internal sealed class GossipBackplane(IServiceProvider services, Messenger messenger, IMessengerAccessor messengers, ILogger<GossipBackplane> logger)
    : IFusionCacheBackplane
{
    /// <summary>The name of the topic. The cache may publish before it has subscribed, and only the subscription names the channel.</summary>
    private readonly TaskCompletionSource<string> _topic = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private CacheNotices<byte[]>? _notices;

    /// <inheritdoc />
    public async ValueTask SubscribeAsync(BackplaneSubscriptionOptions options)
    {
        string topic = options.ChannelName ?? options.CacheName;
        _topic.TrySetResult(topic);
        var notices = new CacheNotices<byte[]>(messenger, logger, [topic], received => HandleAsync(received, options));
        if (Interlocked.Exchange(ref _notices, notices) is { } former)
        {
            await former.DisposeAsync().ConfigureAwait(false);
        }

        await notices.StartAsync().ConfigureAwait(false);
    }

    /// <inheritdoc />
    public async ValueTask UnsubscribeAsync()
    {
        if (Interlocked.Exchange(ref _notices, null) is { } notices)
        {
            await notices.DisposeAsync().ConfigureAwait(false);
        }
    }

    /// <summary>If this fails, because the messenger has not started, the cache tries again later: that is its auto-recovery.</summary>
    public async ValueTask PublishAsync(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default)
    {
        string topic = await _topic.Task.WaitAsync(token).ConfigureAwait(false);
        await messengers.AnnounceAsync(topic, BackplaneMessage.ToByteArray(message), token).ConfigureAwait(false);
    }

    /// <inheritdoc />
    public void Subscribe(BackplaneSubscriptionOptions options) => Wait(() => SubscribeAsync(options));

    /// <inheritdoc />
    public void Unsubscribe() => Wait(UnsubscribeAsync);

    /// <inheritdoc />
    public void Publish(BackplaneMessage message, FusionCacheEntryOptions options, CancellationToken token = default) =>
        Wait(() => PublishAsync(message, options, token));

    private async ValueTask HandleAsync(Received<byte[]> received, BackplaneSubscriptionOptions cache)
    {
        if (received.Missed > 0)
        {
            await ClearAsync(cache.CacheName).ConfigureAwait(false);
        }
        else if (cache.IncomingMessageHandlerAsync is { } handle)
        {
            // The cache ignores its own notices.
            await handle(BackplaneMessage.FromByteArray(received.Message)).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Expires everything that is older than now, in this instance only. FusionCache's reaction to a reconnection would not do: it sends again what
    /// this instance could not send, but drops nothing. Removing the entries from memory would not do either: missed notices may have been about
    /// tags, which also decide what is valid in a shared second level. Expired entries remain for fail-safe, as after any notice of a new value.
    /// </summary>
    private async ValueTask ClearAsync(string cacheName)
    {
        IFusionCache cache = services.GetRequiredService<IFusionCacheProvider>().GetCache(cacheName);
        FusionCacheEntryOptions onlyHere = cache.CreateEntryOptions(options => options.SetSkipDistributedCacheWrite(true, skipBackplaneNotifications: true));
        await cache.ClearAsync(allowFailSafe: true, onlyHere).ConfigureAwait(false);
    }

    /// <summary>Blocks, as the cache's synchronous methods do, without the caller's context: a task that needed it could not complete.</summary>
    private static void Wait(Func<ValueTask> action)
    {
        SynchronizationContext? context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        try
        {
            action().AsTask().GetAwaiter().GetResult();
        }
        finally
        {
            SynchronizationContext.SetSynchronizationContext(context);
        }
    }
}
