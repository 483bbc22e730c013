using System.Security.Cryptography;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.Internal;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Sharing;

/// <summary>
/// Protects with the shared keys, and still reads what the application protected with the framework's default store. Those keys are not shared: other
/// applications of the user have them too, and on Windows they open on one machine only. A revocation cannot reach them, so the first one ends their use.
/// </summary>
/// <param name="current">The provider of the shared keys.</param>
/// <param name="name">The application's name in the default store.</param>
/// <param name="services">The services of the application.</param>
internal sealed class FormerLoginKeys(IDataProtectionProvider current, string? name, IServiceProvider services) : IDataProtectionProvider, IDisposable
{
    private readonly Lazy<ServiceProvider> _former = new(() => new ServiceCollection()
        .AddSingleton(services.GetRequiredService<IActivator>()) // it decrypts keys with the application's certificates
        .AddDataProtection(options => options.ApplicationDiscriminator = name).DisableAutomaticKeyGeneration().Services.BuildServiceProvider());

    private volatile Revocations? _revocations;

    public IDataProtector CreateProtector(string purpose) =>
        new Protector(this, current.CreateProtector(purpose), () => _former.Value.GetDataProtectionProvider().CreateProtector(purpose));

    public void Dispose()
    {
        if (_former.IsValueCreated)
        {
            _former.Value.Dispose();
        }
    }

    private bool IsRevoked()
    {
        if (_revocations is not { Expiration.IsCancellationRequested: false } known)
        {
            IKeyManager keys = services.GetRequiredService<IKeyManager>();
            _revocations = known = new Revocations(keys.GetCacheExpirationToken() is var expiration && keys.GetAllKeys().Any(key => key.IsRevoked), expiration);
        }

        return known.Exist;
    }

    private sealed record Revocations(bool Exist, CancellationToken Expiration);

    private sealed class Protector(FormerLoginKeys keys, IDataProtector current, Func<IDataProtector> former) : IPersistedDataProtector
    {
        public IDataProtector CreateProtector(string purpose) => new Protector(keys, current.CreateProtector(purpose), () => former().CreateProtector(purpose));

        public byte[] Protect(byte[] plaintext) => current.Protect(plaintext);

        public byte[] Unprotect(byte[] protectedData)
        {
            try
            {
                return current.Unprotect(protectedData);
            }
            catch (CryptographicException)
            {
                if (!keys.IsRevoked() && TryFormer(protectedData) is { } plaintext)
                {
                    return plaintext;
                }

                throw;
            }
        }

        public byte[] DangerousUnprotect(byte[] protectedData, bool ignoreRevocationErrors, out bool requiresMigration, out bool wasRevoked)
        {
            try
            {
                return ((IPersistedDataProtector)current).DangerousUnprotect(protectedData, ignoreRevocationErrors, out requiresMigration, out wasRevoked);
            }
            catch (CryptographicException)
            {
                (requiresMigration, wasRevoked) = (true, keys.IsRevoked());
                if ((ignoreRevocationErrors || !wasRevoked) && TryFormer(protectedData) is { } plaintext)
                {
                    return plaintext;
                }

                throw;
            }
        }

        private byte[]? TryFormer(byte[] protectedData)
        {
            try
            {
                return former().Unprotect(protectedData);
            }
            catch (CryptographicException)
            {
                return null; // the caller reports the failure of the shared keys
            }
        }
    }
}
