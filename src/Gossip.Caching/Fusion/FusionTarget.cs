using Gossip.Caching.Notices;
using Gossip.Messaging;
using ZiggyCreatures.Caching.Fusion;
using ZiggyCreatures.Caching.Fusion.Backplane;

namespace Gossip.Caching.Fusion;

/// <summary>Passes notices to a FusionCache, so that they take effect even while a factory runs or the second level is slow.</summary>
/// <param name="subscription">The handlers of the cache.</param>
/// <param name="cache">Returns the cache. Its builder subscribes before it returns it, and no notice comes in between.</param>
internal sealed class FusionTarget(BackplaneSubscriptionOptions subscription, Func<IFusionCache> cache) : INoticeTarget
{
    /// <summary>The most reads of the second level that notices have under way. Further notices wait.</summary>
    private const int MostRefreshes = 1000;

    private readonly RecentNotices _recent = new();
    private readonly Queue<Task> _refreshes = [];

    /// <summary>The content of the notice that clears a cache.</summary>
    public static byte[] Everything => [];

    /// <inheritdoc />
    public async ValueTask ApplyAsync(Received<byte[]> notice, CancellationToken cancellationToken)
    {
        if (notice.Message.Length == 0)
        {
            await ClearAsync().ConfigureAwait(false);
            return;
        }

        BackplaneMessage message = BackplaneMessage.FromByteArray(notice.Message);
        if (message.SourceId == subscription.CacheInstanceId || subscription.IncomingMessageHandlerAsync is not { } handle)
        {
            return;
        }

        _recent.Add(message.CacheKey!, message);
        Task handling = handle(message).AsTask();
        if (!handling.IsCompleted)
        {
            // The cache reads the new value from the second level, without a time limit, and would serve the old one until then.
            ExpireOlder(message);
        }

        _refreshes.Enqueue(handling);
        while (_refreshes.TryPeek(out Task? oldest) && (oldest.IsCompleted || _refreshes.Count > MostRefreshes))
        {
            await _refreshes.Dequeue().WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Expires everything that is older than now. FusionCache's reaction to a reconnection would not do: it sends again what this instance could not
    /// send, but drops nothing. Removing the entries from memory would not do either: missed notices may have been about tags, which also decide what
    /// is valid in a shared second level. Expired entries remain for fail-safe, as after any notice of a new value.
    /// </summary>
    public ValueTask ClearAsync()
    {
        IFusionCache cleared = cache();
        FusionCacheEntryOptions onlyHere = cleared.CreateEntryOptions(options => options.SetSkipDistributedCacheWrite(true, skipBackplaneNotifications: true));
        onlyHere.Size = 0;
        return cleared.ClearAsync(allowFailSafe: true, onlyHere);
    }

    /// <summary>Expires an entry that has just been stored, if its load began before the last notice for its key.</summary>
    public void Stored(string key)
    {
        if (_recent.TryTake(key, out BackplaneMessage? notice))
        {
            ExpireOlder(notice);
        }
    }

    /// <summary>An entry has the time at which its factory began. The cache expires it only if that is before the time of the notice.</summary>
    private void ExpireOlder(BackplaneMessage notice) =>
        subscription.IncomingMessageHandler?.Invoke(BackplaneMessage.CreateForEntryExpire(notice.SourceId!, notice.CacheKey!, notice.Timestamp));
}
