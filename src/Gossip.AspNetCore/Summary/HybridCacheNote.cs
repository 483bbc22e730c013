using Gossip.AspNetCore.Services;
using Microsoft.Extensions.Caching.Hybrid;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Summary;

/// <summary>Says in the start message whether a <see cref="HybridCache"/> shares its values, or only removals.</summary>
/// <param name="Key">The key of a keyed cache. Its options have that name.</param>
/// <param name="IsConnected">Whether its removals are shared.</param>
internal sealed record HybridCacheNote(object? Key, bool IsConnected)
{
    /// <param name="provider">The services.</param>
    /// <param name="distributed">What has become of the distributed cache, if there is one.</param>
    /// <returns>The line; <see langword="null"/> if Gossip shares nothing of this cache.</returns>
    public string? Describe(IServiceProvider provider, PartState? distributed)
    {
        HybridCacheOptions options = provider.GetRequiredService<IOptionsMonitor<HybridCacheOptions>>().Get(Key?.ToString());
        bool writes = options.DefaultEntryOptions?.Flags?.HasFlag(HybridCacheEntryFlags.DisableDistributedCacheWrite) != true;
        PartState? level = options.DistributedCacheServiceKey is null ? distributed : PartState.Chosen;
        string name = Key is null ? nameof(HybridCache) : $"{nameof(HybridCache)} '{Key}'";
        string onlyRemovals = $"{name} shares only removals: a value stays on the instance that has loaded or set it";
        return level switch
        {
            PartState.Shared when writes =>
                $"{name} sends its values to all instances, because it uses the shared IDistributedCache. To keep them local, give its "
                + "DefaultEntryOptions the flag DisableDistributedCache.",
            _ when !IsConnected => null,
            _ when !writes => $"{onlyRemovals}, because its DefaultEntryOptions disable the distributed cache.",
            PartState.Chosen => $"{name} shares removals through Gossip, and values only through the application's own IDistributedCache.",
            PartState.SwitchedOff => $"{onlyRemovals}. To share values too, set Gossip:Share:Sessions to true.",
            _ => $"{onlyRemovals}. To share values too, call AddDistributedMemoryCache().",
        };
    }
}
