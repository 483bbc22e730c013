using Microsoft.AspNetCore.DataProtection.KeyManagement;

namespace Gossip.AspNetCore.Keys;

/// <summary>Revokes the shared copy of a key that is revoked in the framework's default folder.</summary>
internal static class FormerRevocations
{
    /// <summary>A key that was copied without its revocation must not become valid again.</summary>
    public static void Apply(KeyComparison keys, IKeyManager manager)
    {
        if (keys.Unshared.All(element => element.IsKey))
        {
            return;
        }

        HashSet<string> names = [.. keys.Former.Select(element => element.Name)];
        DateTimeOffset? allBefore = keys.Former.Max(element => element.RevokesAllBefore);
        foreach (IKey copy in manager.GetAllKeys().Where(key => !key.IsRevoked && names.Contains($"key-{key.KeyId}")))
        {
            if (names.Contains($"revocation-{copy.KeyId}") || copy.CreationDate < allBefore)
            {
                manager.RevokeKey(copy.KeyId, "It is revoked in the folder from which it was copied.");
            }
        }
    }
}
