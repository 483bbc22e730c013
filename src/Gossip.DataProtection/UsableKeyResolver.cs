using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;

namespace Gossip.DataProtection;

/// <summary>
/// Chooses the default key without the revoked keys that are not active yet. The framework prefers the latest key from five minutes before
/// its activation, and makes a new one if that is revoked. The new one is not the latest either, so each request would make another.
/// </summary>
internal sealed class UsableKeyResolver(IDefaultKeyResolver inner) : IDefaultKeyResolver
{
    /// <inheritdoc />
    public DefaultKeyResolution ResolveDefaultKeyPolicy(DateTimeOffset now, IEnumerable<IKey> allKeys) =>
        inner.ResolveDefaultKeyPolicy(now, [.. allKeys.Where(key => !key.IsRevoked || key.ActivationDate < now)]);
}
