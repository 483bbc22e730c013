using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Internal;
using Microsoft.Extensions.Options;

namespace Gossip.InstanceTests.World;

/// <summary>The database behind the cache.</summary>
internal sealed class SimulatedStore : ISystemClock
{
    private readonly VirtualClock _clock;
    private readonly MemoryDistributedCache _data;

    public SimulatedStore(VirtualClock clock)
    {
        _clock = clock;
        _data = new MemoryDistributedCache(Options.Create(new MemoryDistributedCacheOptions { Clock = this }));
        Outages = new Periods(clock);
    }

    public DateTimeOffset UtcNow => _clock.GetUtcNow();

    public Periods Outages { get; }

    /// <summary>The expiry with which each key was written.</summary>
    public SortedDictionary<string, DistributedCacheEntryOptions> Keys { get; } = new(StringComparer.Ordinal);

    public IDistributedCache Connect(ProcessClock process, Random random, Action<string> written) =>
        new Client(this, process, random, written);

    private sealed class Client(SimulatedStore store, ProcessClock process, Random random, Action<string> written) : IDistributedCache
    {
        private MemoryDistributedCache Data =>
            store.Outages.IsOn || process.HasEnded ? throw new IOException("The store is down.") : store._data;

        public byte[]? Get(string key) => Data.Get(key);

        public void Refresh(string key) => Data.Refresh(key);

        public void Set(string key, byte[] value, DistributedCacheEntryOptions options)
        {
            Data.Set(key, [.. value], options);
            store.Keys[key] = options;
            written(key);
        }

        public void Remove(string key)
        {
            Data.Remove(key);
            store.Keys.Remove(key);
        }

        public async Task<byte[]?> GetAsync(string key, CancellationToken token = default)
        {
            byte[]? value = null;
            await CallAsync(() => value = Get(key), token);
            return value;
        }

        public Task RefreshAsync(string key, CancellationToken token = default) => CallAsync(() => Refresh(key), token);

        public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
            CallAsync(() => Set(key, value, options), token);

        public Task RemoveAsync(string key, CancellationToken token = default) => CallAsync(() => Remove(key), token);

        /// <summary>A call can be overtaken on its way there and back, and can fail after it has taken effect.</summary>
        private async Task CallAsync(Action call, CancellationToken token)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(1, 5)), process, token);
            call();
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(1, 5)), process, token);
            _ = Data;
        }
    }
}
