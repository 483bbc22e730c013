using Microsoft.AspNetCore.DataProtection.AuthenticatedEncryption;
using Microsoft.AspNetCore.DataProtection.KeyManagement.Internal;

namespace Gossip.DataProtection;

/// <summary>Provides the framework's key ring, and tells when a key is about to protect something.</summary>
/// <param name="inner">The framework's provider.</param>
/// <param name="protecting">Called with the id of the key, each time that it is used to protect.</param>
internal sealed class ObservedKeyRing(IKeyRingProvider inner, Action<Guid> protecting) : IKeyRingProvider
{
    /// <inheritdoc />
    public IKeyRing GetCurrentKeyRing() => new Ring(inner.GetCurrentKeyRing(), protecting);

    private sealed class Ring(IKeyRing inner, Action<Guid> protecting) : IKeyRing
    {
        public Guid DefaultKeyId => inner.DefaultKeyId;

        /// <summary>The framework reads this only to protect something. To unprotect, it asks by the key's id.</summary>
        public IAuthenticatedEncryptor? DefaultAuthenticatedEncryptor
        {
            get
            {
                protecting(inner.DefaultKeyId);
                return inner.DefaultAuthenticatedEncryptor;
            }
        }

        public IAuthenticatedEncryptor? GetAuthenticatedEncryptorByKeyId(Guid keyId, out bool isRevoked) =>
            inner.GetAuthenticatedEncryptorByKeyId(keyId, out isRevoked);
    }
}
