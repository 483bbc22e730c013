using System.Security.Cryptography;
using Gossip.DataProtection;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.Internal;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Keys;

/// <summary>
/// Reads with the keys in the framework's default store. They are not shared: other applications of the user have them too, and on Windows
/// they open on one machine only. A revocation cannot reach them, so the first one ends their use.
/// </summary>
/// <param name="name">The application's name in that store.</param>
/// <param name="services">The services of the application.</param>
/// <param name="used">Called with the id of each key that has opened data.</param>
internal sealed class MachineKeys(string? name, IServiceProvider services, Action<Guid> used) : IDataProtectionProvider, IDisposable
{
    /// <summary>Where protected data has the id of its key.</summary>
    private static readonly Range KeyId = 4..20;

    private readonly Lazy<ServiceProvider> _store = new(() => new ServiceCollection()
        .AddSingleton(services.GetRequiredService<IActivator>()) // it decrypts keys with the application's certificates
        .AddDataProtection(options => options.ApplicationDiscriminator = name).DisableAutomaticKeyGeneration()
        .Services.BuildServiceProvider());

    private volatile Revocations? _revocations;

    public IDataProtector CreateProtector(string purpose) => new Reader(this, _store.Value.GetDataProtector(purpose));

    public void Dispose()
    {
        if (_store.IsValueCreated)
        {
            _store.Value.Dispose();
        }
    }

    /// <returns>Whether the key counts as revoked.</returns>
    private bool Admit(Guid key, bool ignoreRevocationErrors)
    {
        // Deleting the shared copy of a key deletes its revocation too.
        Revocations revocations = ReadRevocations();
        if (!revocations.Exist && !revocations.Deleted.Contains($"key-{key}"))
        {
            used(key);
            return false;
        }

        return ignoreRevocationErrors ? true : throw new CryptographicException($"The key {key} counts as revoked.");
    }

    private Revocations ReadRevocations()
    {
        if (_revocations is { Expiration.IsCancellationRequested: false } known)
        {
            return known;
        }

        IKeyManager keys = services.GetRequiredService<IKeyManager>();
        CancellationToken expiration = keys.GetCacheExpirationToken();
        var shared = services.GetRequiredService<IOptions<KeyManagementOptions>>().Value.XmlRepository as KeyRepository;
        return _revocations = new Revocations(keys.GetAllKeys().Any(key => key.IsRevoked), shared?.Read().Deleted ?? [], expiration);
    }

    private sealed record Revocations(bool Exist, IReadOnlyList<string> Deleted, CancellationToken Expiration);

    private sealed class Reader(MachineKeys keys, IDataProtector inner) : IPersistedDataProtector
    {
        public IDataProtector CreateProtector(string purpose) => new Reader(keys, inner.CreateProtector(purpose));

        public byte[] Protect(byte[] plaintext) => throw new NotSupportedException("No other instance could read the data.");

        public byte[] Unprotect(byte[] protectedData) => DangerousUnprotect(protectedData, ignoreRevocationErrors: false, out _, out _);

        public byte[] DangerousUnprotect(byte[] protectedData, bool ignoreRevocationErrors, out bool requiresMigration, out bool wasRevoked)
        {
            byte[] plaintext = ((IPersistedDataProtector)inner)
                .DangerousUnprotect(protectedData, ignoreRevocationErrors, out requiresMigration, out wasRevoked);
            wasRevoked |= keys.Admit(new Guid(protectedData.AsSpan(KeyId)), ignoreRevocationErrors);
            return plaintext;
        }
    }
}
