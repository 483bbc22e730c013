using Gossip.Caching.Notices;
using Gossip.Messaging;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Logging;

namespace Gossip.Caching.Hybrid;

/// <summary>A <see cref="HybridCache"/> that announces what is removed from it, and removes what other instances announce.</summary>
internal sealed class GossipHybridCache : HybridCache, INoticeTarget, IAsyncDisposable
{
    private const string AllTags = FrameworkCheck.AllTags;

    private readonly HybridCache _cache;
    private readonly IMemoryCache _local;
    private readonly Messenger _messenger;
    private readonly bool _includeSet;
    private readonly string _keysTopic;
    private readonly string _tagsTopic;
    private readonly Invalidations _invalidations = new(AllTags);
    private readonly LoadGuard _loads;
    private readonly SplitLoads _splitLoads;
    private readonly Announcer _announcer;
    private readonly NoticeListener _listener;

    /// <param name="cache">The framework's cache.</param>
    /// <param name="local">Where it keeps its local entries, under their keys.</param>
    /// <param name="messenger">The messenger.</param>
    /// <param name="serviceKey">The key of a keyed cache. Caches whose keys have the same text are connected.</param>
    /// <param name="includeSet">Whether setting a value is announced.</param>
    /// <param name="logger">The log.</param>
    public GossipHybridCache(HybridCache cache, IMemoryCache local, Messenger messenger, object? serviceKey, bool includeSet, ILogger<GossipHybridCache> logger)
    {
        _cache = cache;
        _local = local;
        _messenger = messenger;
        _includeSet = includeSet;
        string suffix = serviceKey is null ? "" : FormattableString.Invariant($"/{serviceKey}");
        _keysTopic = Notice.TopicFor($"Microsoft.Extensions.Caching.Hybrid/keys{suffix}");
        _tagsTopic = Notice.TopicFor($"Microsoft.Extensions.Caching.Hybrid/tags{suffix}");
        _loads = new LoadGuard(cache, local, _invalidations);
        _splitLoads = new SplitLoads(cache, local, _invalidations);
        _announcer = new Announcer(messenger, new Notice(_tagsTopic, NameFormat.Write(AllTags)), logger);
        _listener = new NoticeListener(messenger, [_keysTopic, _tagsTopic], this, logger);
    }

    /// <inheritdoc />
    public override ValueTask<T> GetOrCreateAsync<TState, T>(
        string key,
        TState state,
        Func<TState, CancellationToken, ValueTask<T>> factory,
        HybridCacheEntryOptions? options = null,
        IEnumerable<string>? tags = null,
        CancellationToken cancellationToken = default)
    {
        // The tags are looked at again after the load, and a sequence may be good for one pass only.
        tags = tags is null or IReadOnlyCollection<string> ? tags : [.. tags];
        long began = _invalidations.Count;
        ValueTask<T> reading = _loads.GetOrCreateAsync(new LoadGuard.Read<TState, T>(key, state, factory, options, tags), cancellationToken);
        if (SplitLoads.IsFirstHalf<TState>(options))
        {
            _splitLoads.Remember(new SplitLoads.Load(key, tags, began));
        }

        return reading;
    }

    /// <inheritdoc />
    public override ValueTask SetAsync<T>(
        string key, T value, HybridCacheEntryOptions? options = null, IEnumerable<string>? tags = null, CancellationToken cancellationToken = default)
    {
        if (_splitLoads.Current is { } load && load.Key == key)
        {
            return _splitLoads.StoreAsync(load, value, options, cancellationToken);
        }

        // Invalid tags are refused before anything changes.
        ValueTask setting = _cache.SetAsync(key, value, options, tags, cancellationToken);
        return _includeSet && key is not null ? ChangeAsync(() => setting, _keysTopic, key) : setting;
    }

    /// <inheritdoc />
    public override ValueTask RemoveAsync(string key, CancellationToken cancellationToken = default) =>
        key is null ? _cache.RemoveAsync(key!, cancellationToken) : ChangeAsync(() => _cache.RemoveAsync(key, cancellationToken), _keysTopic, key);

    /// <inheritdoc />
    public override ValueTask RemoveByTagAsync(string tag, CancellationToken cancellationToken = default)
    {
        if (string.IsNullOrWhiteSpace(tag))
        {
            return _cache.RemoveByTagAsync(tag, cancellationToken);
        }

        // The framework dates a split load by its second half, and would take its value for newer than this.
        _invalidations.AddTag(tag);
        return ChangeAsync(() => _cache.RemoveByTagAsync(tag, cancellationToken), _tagsTopic, tag);
    }

    /// <inheritdoc />
    public ValueTask DisposeAsync()
    {
        _announcer.Close();
        return _listener.DisposeAsync();
    }

    /// <inheritdoc />
    ValueTask INoticeTarget.ApplyAsync(Received<byte[]> notice, CancellationToken cancellationToken)
    {
        if (notice.Publisher.Name == _messenger.NodeName)
        {
            // It has been applied already, and the key may have a new value.
            return default;
        }

        string name = NameFormat.Read(notice.Message);
        if (notice.Topic == _tagsTopic)
        {
            return InvalidateHereAsync(name);
        }

        // Not HybridCache.RemoveAsync, which would also delete a new value from a shared second level.
        _invalidations.AddKey(name);
        _local.Remove(name);
        return default;
    }

    /// <inheritdoc />
    ValueTask INoticeTarget.ClearAsync() => InvalidateHereAsync(AllTags);

    /// <summary>
    /// The framework changes the local level first, whatever happens to the second one. The notice follows the second level, or the others would
    /// read the old value from there.
    /// </summary>
    private async ValueTask ChangeAsync(Func<ValueTask> change, string topic, string name)
    {
        try
        {
            await change().ConfigureAwait(false);
        }
        finally
        {
            await _announcer.AnnounceAsync(new Notice(topic, NameFormat.Write(name))).ConfigureAwait(false);
        }
    }

    private ValueTask InvalidateHereAsync(string tag)
    {
        _invalidations.AddTag(tag);
        return InvalidateLocallyAsync(_cache, tag);
    }

    /// <summary>
    /// The framework invalidates a tag locally, and then passes the token to the second level. A cancelled one leaves out that write: the sender has
    /// made it, and a second level that hangs would hold up later notices.
    /// </summary>
    internal static async ValueTask InvalidateLocallyAsync(HybridCache cache, string tag)
    {
        try
        {
            await cache.RemoveByTagAsync(tag, new CancellationToken(canceled: true)).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The second level has left out the write.
        }
    }
}
