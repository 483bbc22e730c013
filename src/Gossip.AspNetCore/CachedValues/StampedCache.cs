using Gossip.Caching.Hybrid;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Caching.Hybrid;

namespace Gossip.AspNetCore.CachedValues;

/// <summary>
/// The second level of <see cref="HybridCache"/> where Gossip has replaced the in-memory <see cref="IDistributedCache"/>. The framework
/// ignores that one, so the application expects no values from another build, or from before a full shutdown. Those are misses here.
/// All builds use the same keys, so a removal holds for all.
/// </summary>
internal sealed class StampedCache(IDistributedCache shared, BuildId build, Writers writers) : IDistributedCache
{
    /// <summary>In bytes. The framework writes this header, the key, the tags and then the value.</summary>
    private const int LongestHeader = 64;

    /// <summary>The tag that Blazor gives a persisted circuit, after its length.</summary>
    private static ReadOnlySpan<byte> CircuitTag => "\u003CMicrosoft.AspNetCore.Components.Server.PersistedCircuitState"u8;

    public byte[]? Get(string key) => Unstamp(key, shared.Get(key));

    public async Task<byte[]?> GetAsync(string key, CancellationToken token = default) =>
        Unstamp(key, await shared.GetAsync(key, token).ConfigureAwait(false));

    public void Set(string key, byte[] value, DistributedCacheEntryOptions options) => shared.Set(key, Stamp(key, value), options);

    public async Task SetAsync(string key, byte[] value, DistributedCacheEntryOptions options, CancellationToken token = default)
    {
        await writers.AddOwnAsync(token).ConfigureAwait(false);
        await shared.SetAsync(key, Stamp(key, value), options, token).ConfigureAwait(false);
    }

    public void Refresh(string key) => shared.Refresh(key);

    public Task RefreshAsync(string key, CancellationToken token = default) => shared.RefreshAsync(key, token);

    public void Remove(string key) => shared.Remove(key);

    public Task RemoveAsync(string key, CancellationToken token = default) => shared.RemoveAsync(key, token);

    /// <summary>The removal of a tag holds for all builds. Blazor persists a circuit so that the next build can resume it.</summary>
    private static bool IsForAllBuilds(string key, byte[] value) =>
        key.StartsWith(FrameworkCheck.TagPrefix, StringComparison.Ordinal)
        || value.AsSpan(0, Math.Min(value.Length, LongestHeader + key.Length + CircuitTag.Length)).IndexOf(CircuitTag) >= 0;

    private byte[] Stamp(string key, byte[] value) =>
        IsForAllBuilds(key, value) ? value : new ValueStamp(build.Value, writers.Own).PutBefore(value);

    private byte[]? Unstamp(string key, byte[]? entry)
    {
        if (entry is null || IsForAllBuilds(key, entry))
        {
            return entry;
        }

        bool isCurrent = ValueStamp.Read(entry) is { } stamp && stamp.Build == build.Value && writers.Contains(stamp.Writer);
        return isCurrent ? entry[ValueStamp.Length..] : null;
    }
}
