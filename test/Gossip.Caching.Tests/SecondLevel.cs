using System.Collections.Concurrent;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Tests;

/// <summary>A distributed cache that a test can break or hold up. Its entries do not expire.</summary>
internal sealed class SecondLevel : IDistributedCache
{
    private readonly ConcurrentDictionary<string, byte[]> _entries = new();

    public bool IsDown { get; set; }

    /// <summary>Runs before a write takes effect.</summary>
    public Func<string, Task> BeforeWrite { get; set; } = _ => Task.CompletedTask;

    /// <summary>Runs after an entry has been read, before the reader gets it.</summary>
    public Func<string, Task> AfterRead { get; set; } = _ => Task.CompletedTask;

    public byte[]? Get(string key) => Entries().GetValueOrDefault(key);

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => Entries()[key] = value;

    public void Remove(string key) => Entries().TryRemove(key, out _);

    public void Refresh(string key) => throw new NotSupportedException();

    public Task RefreshAsync(string key, CancellationToken token = default) => throw new NotSupportedException();

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default)
    {
        byte[]? value = Get(key);
        await AfterRead(key);
        return value;
    }

    public async Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        await BeforeWrite(key);
        token.ThrowIfCancellationRequested();
        Set(key, value, options);
    }

    public async Task RemoveAsync(string key, CancellationToken token = default)
    {
        await BeforeWrite(key);
        token.ThrowIfCancellationRequested();
        Remove(key);
    }

    private ConcurrentDictionary<string, byte[]> Entries() => IsDown ? throw new IOException("The second level is down.") : _entries;
}
