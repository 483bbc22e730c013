using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.Internal;
using Microsoft.Extensions.Options;

namespace Gossip.InstanceTests.World;

/// <summary>What the store does during an outage.</summary>
internal enum StoreFault
{
    Throws,

    /// <summary>Calls wait for the end of the outage, and ignore their tokens.</summary>
    Hangs,

    RefusesWrites,

    /// <summary>Only writes hang.</summary>
    HoldsWrites,
}

/// <summary>The calls of which a test can let one hang.</summary>
internal enum StoreCallKind
{
    EpochRead,
    MarkerRead,

    /// <summary>Of the bystander's session.</summary>
    EntryRead,

    Listing,
    EpochWrite,
    TrialWrite,
    Other,
}

/// <summary>The database behind the cache.</summary>
internal sealed class SimulatedStore : ISystemClock
{
    private readonly VirtualClock _clock;
    private readonly MemoryDistributedCache _data;
    private StoreFault? _fault;
    private StoreCallKind? _nextToHang;
    private double _latency;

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

    public void Fail(StoreFault fault)
    {
        _fault = fault;
        Outages.Set(true);
    }

    /// <summary>Begins an outage in which each call takes some seconds, and works.</summary>
    public void SlowDown(double seconds)
    {
        _fault = null;
        _latency = seconds;
        Outages.Set(true);
    }

    /// <summary>Begins an outage in which only the next call of one kind hangs. It ignores its token.</summary>
    public void HangOnce(StoreCallKind kind)
    {
        _fault = null;
        _nextToHang = kind;
        Outages.Set(true);
    }

    public async IAsyncEnumerable<KeyValuePair<string, DistributedCacheEntryOptions>> ListAsync(ProcessClock process)
    {
        await DelayAsync(StoreCallKind.Listing, process, CancellationToken.None);
        foreach (KeyValuePair<string, DistributedCacheEntryOptions> entry in Keys.ToArray())
        {
            yield return entry;
        }
    }

    private static StoreCallKind KindOf(string key, bool isWrite) => (key, isWrite) switch
    {
        ("gossip-notice-1", false) => StoreCallKind.EpochRead,
        ("gossip-notice-1", true) => StoreCallKind.EpochWrite,
        ("gossip-trial", true) => StoreCallKind.TrialWrite,
        (_, false) when key.StartsWith("gossip-left-1-move-", StringComparison.Ordinal) => StoreCallKind.MarkerRead,
        (Scripts.Bystander.Key, false) => StoreCallKind.EntryRead,
        _ => StoreCallKind.Other,
    };

    private bool Has(StoreFault fault) => Outages.IsOn && _fault == fault;

    private async Task DelayAsync(StoreCallKind kind, ProcessClock process, CancellationToken token)
    {
        if (Outages.IsOn && _latency > 0)
        {
            await Task.Delay(TimeSpan.FromSeconds(_latency), process, token);
        }

        if (_nextToHang == kind)
        {
            _nextToHang = null;
            while (Outages.IsOn)
            {
                await process.WaitAsync(0.1);
            }
        }
    }

    private sealed class Client(SimulatedStore store, ProcessClock process, Random random, Action<string> written) : IDistributedCache
    {
        private MemoryDistributedCache Data =>
            store.Has(StoreFault.Throws) || process.HasEnded ? throw new IOException("The store is down.") : store._data;

        private MemoryDistributedCache WritableData =>
            store.Has(StoreFault.RefusesWrites) ? throw new IOException("The store is read-only.") : Data;

        public byte[]? Get(string key) => Data.Get(key);

        public void Refresh(string key) => Data.Refresh(key);

        public void Set(string key, byte[] value, DistributedCacheEntryOptions options)
        {
            WritableData.Set(key, [.. value], options);
            store.Keys[key] = options;
            written(key);
        }

        public void Remove(string key)
        {
            WritableData.Remove(key);
            store.Keys.Remove(key);
        }

        public async Task<byte[]?> GetAsync(string key, CancellationToken token = default)
        {
            byte[]? value = null;
            await CallAsync(key, () => value = Get(key), isWrite: false, token);
            return value;
        }

        public Task RefreshAsync(string key, CancellationToken token = default) =>
            CallAsync(key, () => Refresh(key), isWrite: false, token);

        public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default) =>
            CallAsync(key, () => Set(key, value, options), isWrite: true, token);

        public Task RemoveAsync(string key, CancellationToken token = default) =>
            CallAsync(key, () => Remove(key), isWrite: true, token);

        /// <summary>A call can be overtaken on its way there and back, and can fail after it has taken effect.</summary>
        private async Task CallAsync(string key, Action call, bool isWrite, CancellationToken token)
        {
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(1, 5)), process, token);
            await store.DelayAsync(KindOf(key, isWrite), process, token);
            while (store.Has(StoreFault.Hangs) || (isWrite && store.Has(StoreFault.HoldsWrites)))
            {
                await process.WaitAsync(0.1);
            }

            call();
            await Task.Delay(TimeSpan.FromMilliseconds(random.Next(1, 5)), process, token);
            _ = Data;
        }
    }
}
