using Gossip.Hosting.Health;

namespace Gossip.Hosting.Registry;

/// <summary>Degrades an instance that is not alive in the registry. It still serves, but a new instance would not find it.</summary>
internal sealed class EntryHealth(RegistryHost registry) : IHealthWarning
{
    /// <inheritdoc />
    public string? NotReadyReason => null;

    /// <inheritdoc />
    public string? Warning => registry.Registration?.Warning;
}
