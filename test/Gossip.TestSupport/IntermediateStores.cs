using System.Security.Cryptography.X509Certificates;

namespace Gossip.TestSupport;

/// <summary>
/// The stores of intermediate authorities. The TLS of Windows sends only the intermediates that it finds there. So .NET adds those of
/// a certificate to the machine's store, or to the user's if it lacks the right, and never removes them.
/// </summary>
internal static class IntermediateStores
{
    /// <summary>The machine's store is first, because the user's also shows its certificates, but cannot remove them.</summary>
    private static readonly StoreLocation[] s_locations = [StoreLocation.LocalMachine, StoreLocation.CurrentUser];

    public static bool Have(X509Certificate2 authority) => s_locations.Any(location => Has(location, authority));

    public static void Remove(X509Certificate2 authority)
    {
        foreach (StoreLocation location in s_locations)
        {
            if (Has(location, authority))
            {
                using var store = new X509Store(StoreName.CertificateAuthority, location, OpenFlags.ReadWrite);
                store.Remove(authority);
            }
        }
    }

    private static bool Has(StoreLocation location, X509Certificate2 authority)
    {
        using var store = new X509Store(StoreName.CertificateAuthority, location, OpenFlags.ReadOnly);
        return store.Certificates.Any(stored => stored.Thumbprint == authority.Thumbprint);
    }
}
