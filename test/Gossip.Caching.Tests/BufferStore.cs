using System.Buffers;
using System.Collections.Concurrent;
using System.IO.Pipelines;
using Microsoft.AspNetCore.OutputCaching;

namespace Gossip.Caching.Tests;

/// <summary>An application's own store, which takes pages only as buffers. A test can break it or hold it up.</summary>
internal sealed class BufferStore : IOutputCacheBufferStore
{
    private readonly ConcurrentDictionary<string, (byte[] Page, string[] Tags)> _pages = new();

    public bool FailsEvictions { get; init; }

    public Func<Task> BeforeWrite { get; init; } = () => Task.CompletedTask;

    public ValueTask<byte[]?> GetAsync(string key, CancellationToken cancellationToken) => new(_pages.GetValueOrDefault(key).Page);

    public async ValueTask<bool> TryGetAsync(string key, PipeWriter destination, CancellationToken cancellationToken)
    {
        byte[]? page = await GetAsync(key, cancellationToken);
        await destination.WriteAsync(page, cancellationToken);
        return page is not null;
    }

    public ValueTask SetAsync(string key, byte[] value, string[]? tags, TimeSpan validFor, CancellationToken cancellationToken) =>
        throw new NotSupportedException();

    public async ValueTask SetAsync(string key, ReadOnlySequence<byte> value, ReadOnlyMemory<string> tags, TimeSpan validFor, CancellationToken cancellationToken)
    {
        await BeforeWrite();
        _pages[key] = (value.ToArray(), tags.ToArray());
    }

    public ValueTask EvictByTagAsync(string tag, CancellationToken cancellationToken)
    {
        foreach (string key in _pages.Where(page => page.Value.Tags.Contains(tag)).Select(page => page.Key))
        {
            _pages.TryRemove(key, out _);
        }

        return FailsEvictions ? throw new IOException("The store is down.") : default;
    }
}
