using System.Diagnostics.CodeAnalysis;
using System.Reflection;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Circuits;

/// <summary>
/// Ends the time for which Blazor retains a disconnected circuit. Blazor then saves and closes it, as it would after three minutes. It has no public way
/// to do that for a circuit that is disconnected already, so this reads two internal properties.
/// </summary>
internal sealed class DisconnectedCircuits(Type? registry, IServiceProvider services)
{
    public const string RegistryName = "Microsoft.AspNetCore.Components.Server.Circuits.CircuitRegistry";

    /// <summary>Does nothing if there is no such circuit, or if Blazor has changed. <see cref="CircuitMover"/> logs a circuit that is not saved.</summary>
    public void Expire(string secret)
    {
        if (registry is not null && Read(services.GetRequiredService(registry), "DisconnectedCircuits") is IMemoryCache circuits && circuits.Get(secret) is { } entry)
        {
            try
            {
                (Read(entry, "TokenSource") as CancellationTokenSource)?.Cancel();
            }
            catch (ObjectDisposedException)
            {
                return; // it has just reconnected or expired
            }
        }
    }

    [UnconditionalSuppressMessage("Trimming", "IL2075", Justification = "Blazor Server does not support trimming.")]
    private static object? Read(object target, string property) =>
        target.GetType().GetProperty(property, BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)?.GetValue(target);
}
