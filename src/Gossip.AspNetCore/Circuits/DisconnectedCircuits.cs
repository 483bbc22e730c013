using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Circuits;

/// <summary>
/// Ends the time for which Blazor retains a disconnected circuit. Blazor then saves and closes it, as it would after three minutes. It has no public way
/// to do that for a circuit that is disconnected already, so this reads two internal properties.
/// </summary>
internal sealed class DisconnectedCircuits(Type registry, IServiceProvider services)
{
    /// <summary>Does nothing if there is no such circuit.</summary>
    public void Expire(string secret)
    {
        if (BlazorInternals.Read(services.GetRequiredService(registry), BlazorInternals.Disconnected) is IMemoryCache circuits
            && circuits.Get(secret) is { } entry)
        {
            try
            {
                (BlazorInternals.Read(entry, BlazorInternals.Expiry) as CancellationTokenSource)?.Cancel();
            }
            catch (ObjectDisposedException)
            {
                return; // it has just reconnected or expired
            }
        }
    }
}
