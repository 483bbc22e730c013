using Microsoft.AspNetCore.DataProtection.KeyManagement;

namespace Gossip.DataProtection;

/// <summary>Makes the framework read the keys again when some have arrived from other instances. By itself it does so once a day.</summary>
internal sealed class SharedKeyManager(IKeyManager inner, KeyRepository keys) : IKeyManager
{
    public IKey CreateNewKey(DateTimeOffset activationDate, DateTimeOffset expirationDate) => inner.CreateNewKey(activationDate, expirationDate);

    public IReadOnlyCollection<IKey> GetAllKeys() => inner.GetAllKeys();

    public CancellationToken GetCacheExpirationToken() =>
        CancellationTokenSource.CreateLinkedTokenSource(inner.GetCacheExpirationToken(), keys.Arrival).Token;

    public void RevokeAllKeys(DateTimeOffset revocationDate, string? reason = null) => inner.RevokeAllKeys(revocationDate, reason);

    public void RevokeKey(Guid keyId, string? reason = null) => inner.RevokeKey(keyId, reason);
}
