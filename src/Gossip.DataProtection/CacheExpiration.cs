using System.Runtime.CompilerServices;
using Microsoft.AspNetCore.DataProtection.KeyManagement;

namespace Gossip.DataProtection;

/// <summary>
/// Cancels <see cref="IKeyManager.GetCacheExpirationToken"/>, for applications that cache keys themselves. The framework has no public call for it.
/// Protecting and unprotecting do not depend on this.
/// </summary>
internal static class CacheExpiration
{
    public static void Trigger(IKeyManager manager, KeyLog log)
    {
        try
        {
            if (manager is XmlKeyManager framework)
            {
                TriggerAndResetCacheExpirationToken(framework, nameof(Gossip), suppressLogging: false);
            }
        }
        catch (MissingMethodException exception)
        {
            log.TokenNotCancelled(exception);
        }
    }

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    private static extern void TriggerAndResetCacheExpirationToken(XmlKeyManager manager, string? operation, bool suppressLogging);
}
