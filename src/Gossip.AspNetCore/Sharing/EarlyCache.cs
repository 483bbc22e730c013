using System.Buffers;
using Gossip.Caching.Hybrid;
using Gossip.Messaging;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Sharing;

/// <summary>
/// Lets an application use the shared cache between <c>Build</c> and <c>Run</c>, as it could the in-memory one. Until the start, it reads only its own
/// changes. They are applied to the shared cache before the instance is ready.
/// </summary>
internal sealed class EarlyCache(IBufferDistributedCache shared, TimeProvider time) : IBufferDistributedCache
{
    private readonly Lock _gate = new();

    /// <summary>The last change of each key; <see langword="null"/> from the start on.</summary>
    private volatile Dictionary<string, Change>? _early = [];
    private volatile bool _isStarting;

    /// <summary>Takes the place of the shared cache, which was just added.</summary>
    public static void Add(IServiceCollection services)
    {
        ServiceDescriptor cache = services.Find(typeof(IBufferDistributedCache))!;
        services.AddSingleton(provider => new EarlyCache(
            (IBufferDistributedCache)cache.ImplementationFactory!(provider), provider.GetRequiredService<IOptionsMonitor<GossipOptions>>().CurrentValue.TimeProvider));
        services[services.IndexOf(cache)] = ServiceDescriptor.Singleton<IBufferDistributedCache>(provider => provider.GetRequiredService<EarlyCache>());
        services[services.IndexOf(services.Find(typeof(IDistributedCache))!)] =
            ServiceDescriptor.Singleton<IDistributedCache>(provider => provider.GetRequiredService<EarlyCache>());
        services.OpenWithMessenger((provider, messenger) => provider.GetRequiredService<EarlyCache>().Open(messenger));
    }

    public byte[]? Get(string key) => TryRead(key, out byte[]? value) ? value : shared.Get(key);

    public Task<byte[]?> GetAsync(string key, CancellationToken token = default) => TryRead(key, out byte[]? value) ? Task.FromResult(value) : shared.GetAsync(key, token);

    public bool TryGet(string key, IBufferWriter<byte> destination) => TryRead(key, out byte[]? value) ? CopyTo(destination, value) : shared.TryGet(key, destination);

    public ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default) =>
        TryRead(key, out byte[]? value) ? new(CopyTo(destination, value)) : shared.TryGetAsync(key, destination, token);

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => Set(key, Sequence(value), options);

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options)
    {
        if (!TryKeep(key, value, options))
        {
            shared.Set(key, value, options);
        }
    }

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        SetAsync(key, Sequence(value), options, token).AsTask();

    public ValueTask SetAsync(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
        TryKeep(key, value, options) ? default : shared.SetAsync(key, value, options, token);

    public void Refresh(string key) => shared.Refresh(key);

    public Task RefreshAsync(string key, CancellationToken token = default) => shared.RefreshAsync(key, token);

    public void Remove(string key)
    {
        if (!TryKeep(key, Change.Removal))
        {
            shared.Remove(key);
        }
    }

    public Task RemoveAsync(string key, CancellationToken token = default) => TryKeep(key, Change.Removal) ? Task.CompletedTask : shared.RemoveAsync(key, token);

    private static ReadOnlySequence<byte> Sequence(byte[] value) => new(value ?? throw new ArgumentNullException(nameof(value)));

    private static bool CopyTo(IBufferWriter<byte> destination, byte[]? value)
    {
        destination.Write(value);
        return value is not null;
    }

    private void Open(Messenger messenger)
    {
        _isStarting = true;
        messenger.LoadBeforeReady("the cache entries from before the start", ApplyAsync);
    }

    /// <returns>Whether the answer is known here. Once the host is starting, the shared cache can wait for the entries of the others.</returns>
    private bool TryRead(string key, out byte[]? value)
    {
        value = null;
        if (_early is null)
        {
            return false;
        }

        lock (_gate)
        {
            if (_early?.GetValueOrDefault(key) is { } change)
            {
                value = change.Value is null || change.Expiry <= time.GetUtcNow() ? null : [.. change.Value];
                return true;
            }
        }

        // HybridCache would remember a miss as "never invalidated". It takes an exception as "invalidated now".
        return !_isStarting && (key.StartsWith(FrameworkCheck.TagPrefix, StringComparison.Ordinal)
            ? throw new MapBehindException("What other instances have invalidated is unknown before the host starts.")
            : true);
    }

    private bool TryKeep(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        return _early is not null && TryKeep(key, new Change(
            value.ToArray(), new[] { options.AbsoluteExpiration, time.GetUtcNow() + options.AbsoluteExpirationRelativeToNow }.Min(), options.SlidingExpiration));
    }

    private bool TryKeep(string key, Change change)
    {
        lock (_gate)
        {
            _early?[key] = change;
            return _early is not null;
        }
    }

    /// <summary>A change that fails does not hold up the others. The messenger logs it.</summary>
    private Task ApplyAsync(CancellationToken timeout)
    {
        Dictionary<string, Change> changes;
        lock (_gate)
        {
            (changes, _early) = (_early!, null);
        }

        return Task.WhenAll(changes.Select(entry => ApplyAsync(entry.Key, entry.Value, timeout)));
    }

    private async Task ApplyAsync(string key, Change change, CancellationToken timeout)
    {
        while (true)
        {
            try
            {
                TimeSpan? left = change.Expiry - time.GetUtcNow();
                await (change.Value is null || left <= TimeSpan.Zero
                    ? shared.RemoveAsync(key, timeout)
                    : shared.SetAsync(key, change.Value, new() { AbsoluteExpirationRelativeToNow = left, SlidingExpiration = change.Sliding }, timeout));
                return;
            }
            catch (MapBehindException)
            {
                timeout.ThrowIfCancellationRequested(); // loading the entries of the others can take longer than a call waits
            }
        }
    }

    private sealed record Change(byte[]? Value, DateTimeOffset? Expiry, TimeSpan? Sliding)
    {
        public static readonly Change Removal = new(null, null, null);
    }
}
