using System.Collections.Concurrent;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;

namespace Gossip.DataProtection;

/// <summary>
/// Chooses the default key without the revoked keys that are not active yet. The framework prefers the latest key from five minutes before
/// its activation, and makes a new one if that is revoked. The new one is not the latest either, so each request would make another.
/// </summary>
/// <remarks>
/// It also passes over keys that this instance cannot decrypt. Otherwise two instances with different certificates would each answer the
/// other's new key with one more.
/// </remarks>
internal sealed class UsableKeyResolver(IDefaultKeyResolver inner, KeyLog log) : IDefaultKeyResolver
{
    /// <summary>The keys that have been named in the log.</summary>
    private readonly ConcurrentDictionary<Guid, bool> _logged = new();

    /// <inheritdoc />
    public DefaultKeyResolution ResolveDefaultKeyPolicy(DateTimeOffset now, IEnumerable<IKey> allKeys)
    {
        // The framework comes first, because it retries a decryption that fails only briefly.
        IKey[] keys = [.. allKeys.Where(key => !key.IsRevoked || key.ActivationDate < now)];
        DefaultKeyResolution resolution = inner.ResolveDefaultKeyPolicy(now, keys);
        if (resolution.DefaultKey is not null)
        {
            return resolution;
        }

        // A revoked or expired key stays in the list, because it retires all earlier ones.
        IKey[] unreadable = [.. keys.Where(key => !key.IsRevoked && key.ExpirationDate > now).Where(key => !TryDecrypt(key))];
        return unreadable is [] ? resolution : inner.ResolveDefaultKeyPolicy(now, [.. keys.Except(unreadable)]);
    }

    private bool TryDecrypt(IKey key)
    {
        try
        {
            key.CreateEncryptor();
            return true;
        }
        catch (Exception exception)
        {
            if (_logged.TryAdd(key.KeyId, true))
            {
                log.NotDecrypted(key.KeyId, exception.Message);
            }

            return false;
        }
    }
}
