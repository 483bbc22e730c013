using System.Buffers.Text;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.Samples;

/// <summary>The code of docs/operations/security.md.</summary>
internal static class AfterLeak
{
    public static void Revoke(IServiceProvider services)
    {
        #region revoking all keys
        IKeyManager keys = services.GetRequiredService<IKeyManager>();
        keys.RevokeAllKeys(DateTimeOffset.UtcNow); // never a future date: every request would fail until then
        foreach (IKey key in keys.GetAllKeys().Where(key => !key.IsRevoked))
        {
            keys.RevokeKey(key.KeyId); // a member could have added one with a future date
        }

        keys.CreateNewKey(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(90));
        #endregion
    }

    public static string ProtectAgain(IDataProtector protector, string stored)
    {
        #region protecting stored data again
        byte[] plain = ((IPersistedDataProtector)protector).DangerousUnprotect(
            Base64Url.DecodeFromChars(stored), ignoreRevocationErrors: true, out _, out _);
        stored = Base64Url.EncodeToString(protector.Protect(plain));
        #endregion
        return stored;
    }
}
