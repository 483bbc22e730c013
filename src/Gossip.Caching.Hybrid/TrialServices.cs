using System.Collections.Concurrent;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Options;

namespace Gossip.Caching.Hybrid;

/// <summary>The services of a cache that <see cref="FrameworkCheck"/> tries out. Its options, levels, clock and log are not those of the application.</summary>
/// <param name="application">Supplies all other services.</param>
internal sealed class TrialServices(IServiceProvider application) : IServiceProvider, IDisposable
{
    private readonly EmptyLevel _secondLevel = new();
    private readonly RisingClock _clock = new();
    private readonly OptionsMonitor<HybridCacheOptions> _defaults = new(new OptionsFactory<HybridCacheOptions>([], []), [], new OptionsCache<HybridCacheOptions>());

    /// <summary>The local level.</summary>
    public MemoryCache Memory { get; } = new(new MemoryCacheOptions());

    /// <summary>The last entry that the cache has given its second level.</summary>
    public byte[]? LastWritten => _secondLevel.LastWritten;

    /// <summary>Returns whether the cache has asked its second level for a key.</summary>
    public bool WasRead(string key) => _secondLevel.Reads.Contains(key);

    /// <inheritdoc />
    public object? GetService(Type serviceType) =>
        serviceType == typeof(IMemoryCache) ? Memory
        : serviceType == typeof(IDistributedCache) ? _secondLevel
        : serviceType == typeof(IOptionsMonitor<HybridCacheOptions>) ? _defaults
        : serviceType == typeof(TimeProvider) ? _clock
        : serviceType == typeof(ILoggerFactory) ? NullLoggerFactory.Instance
        : application.GetService(serviceType);

    /// <inheritdoc />
    public void Dispose()
    {
        Memory.Dispose();
        _defaults.Dispose();
    }

    /// <summary>Entries and tags are compared by time. The result must not depend on a system clock that is being set back.</summary>
    private sealed class RisingClock : TimeProvider
    {
        private long _ticks = System.GetUtcNow().UtcTicks;

        public override DateTimeOffset GetUtcNow() => new(Interlocked.Increment(ref _ticks), TimeSpan.Zero);
    }

    /// <summary>Stores nothing, and refuses a write with a cancelled token, as real ones do.</summary>
    private sealed class EmptyLevel : IDistributedCache
    {
        public ConcurrentQueue<string> Reads { get; } = [];

        public byte[]? LastWritten { get; private set; }

        public byte[]? Get(string key)
        {
            Reads.Enqueue(key);
            return null;
        }

        public Task<byte[]?> GetAsync(string key, CancellationToken token = default) => Task.FromResult(Get(key));

        public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
        {
            LastWritten = [.. value];
            return Write(token);
        }

        public Task RemoveAsync(string key, CancellationToken token = default) => Write(token);

        public Task RefreshAsync(string key, CancellationToken token = default) => Write(token);

        public void Set(string key, byte[] value, DistributedCacheEntryOptions options)
        {
        }

        public void Remove(string key)
        {
        }

        public void Refresh(string key)
        {
        }

        private static Task Write(CancellationToken token) => token.IsCancellationRequested ? Task.FromCanceled(token) : Task.CompletedTask;
    }
}
