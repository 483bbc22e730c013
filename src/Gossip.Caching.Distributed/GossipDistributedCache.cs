using System.Buffers;
using System.Text;
using Gossip.Messaging;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Distributed;

/// <summary>The framework's distributed cache on a replicated map with confirmed writes: every instance has every entry.</summary>
internal sealed class GossipDistributedCache(Messenger messenger, GossipDistributedCacheOptions settings) : IBufferDistributedCache
{
    /// <summary>Metrics and the dashboard show the cache by this name.</summary>
    private const string MapName = "IDistributedCache";

    private readonly ReplicatedMap<ReadOnlyMemory<byte>> _map = messenger.Map<ReadOnlyMemory<byte>>(MapName, new ReplicatedMapOptions
    {
        Scope = MessageScope.Application,
        ConfirmWrites = true,
        CatchUpTimeout = settings.CatchUpTimeout,
        MaximumMemory = settings.MaximumMemory,
        File = string.IsNullOrWhiteSpace(settings.Folder) ? null : CacheFolder.Prepare(settings.Folder),
        SaveOnlyAtStop = true,
    });

    public byte[]? Get(string key) => ToArray(_map.Read(key));

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) => ToArray(await ReadAsync(key, token).ConfigureAwait(false));

    public bool TryGet(string key, IBufferWriter<byte> destination)
    {
        ArgumentNullException.ThrowIfNull(destination);
        return CopyTo(destination, _map.Read(key));
    }

    public async ValueTask<bool> TryGetAsync(string key, IBufferWriter<byte> destination, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        return CopyTo(destination, await ReadAsync(key, token).ConfigureAwait(false));
    }

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => Block(() => SetAsync(key, value, options));

    public void Set(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options) => Block(() => SetAsync(key, value, options).AsTask());

    public Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(value);
        return SetAsync(key, new ReadOnlySequence<byte>(value), options, token).AsTask();
    }

    public ValueTask SetAsync(string key, ReadOnlySequence<byte> value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        ArgumentNullException.ThrowIfNull(options);
        if (IsTooLong(key))
        {
            throw new ArgumentException(
                $"The key has {Encoding.UTF8.GetByteCount(key):N0} bytes as UTF-8, and the distributed cache allows {ReplicatedMapOptions.MaximumKeyLength}. "
                + "Use a shorter key, or its hash.",
                nameof(key));
        }

        if (value.Length > settings.MaximumValueLength)
        {
            throw new ArgumentException(
                $"The value has {value.Length:N0} bytes, and {CacheOptionsSetup.Section}:{nameof(settings.MaximumValueLength)} allows "
                + $"{settings.MaximumValueLength:N0}. Store less, or keep it in a database.",
                nameof(value));
        }

        var expiry = new MapExpiry { At = options.AbsoluteExpiration, After = options.AbsoluteExpirationRelativeToNow, Sliding = options.SlidingExpiration };
        return _map.SetExpiringAsync(key, value.IsSingleSegment ? value.First : value.ToArray(), expiry, token);
    }

    public void Refresh(string key) => _map.Touch(key);

    /// <summary>Never waits: the session middleware calls this at the end of every request that leaves its session unchanged, or has none.</summary>
    public Task RefreshAsync(string key, CancellationToken token = default)
    {
        token.ThrowIfCancellationRequested();
        _map.Touch(key);
        return Task.CompletedTask;
    }

    public void Remove(string key) => Block(() => RemoveAsync(key));

    public Task RemoveAsync(string key, CancellationToken token = default) => IsTooLong(key) ? Task.CompletedTask : _map.RemoveAsync(key, token).AsTask();

    private static bool IsTooLong(string key)
    {
        ArgumentNullException.ThrowIfNull(key);
        return Encoding.UTF8.GetByteCount(key) > ReplicatedMapOptions.MaximumKeyLength;
    }

    private static byte[]? ToArray(MapRead<ReadOnlyMemory<byte>> read) => read.IsFound ? read.Value.ToArray() : null;

    private static bool CopyTo(IBufferWriter<byte> destination, MapRead<ReadOnlyMemory<byte>> read)
    {
        if (read.IsFound)
        {
            destination.Write(read.Value.Span);
        }

        return read.IsFound;
    }

    /// <summary>
    /// The interface demands synchronous writes. One must not continue in the context of the thread that it blocks, such as that of a Blazor circuit.
    /// </summary>
    private static void Block(Func<Task> write)
    {
        Task writing = SynchronizationContext.Current is null && TaskScheduler.Current == TaskScheduler.Default ? write() : Task.Run(write);
        writing.GetAwaiter().GetResult();
    }

    private ValueTask<MapRead<ReadOnlyMemory<byte>>> ReadAsync(string key, CancellationToken token)
    {
        token.ThrowIfCancellationRequested();
        return _map.ReadAsync(key, token);
    }
}
