using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography.X509Certificates;

namespace Gossip.Hosting.Kubernetes;

/// <summary>
/// Trusts each certificate of a file, also an intermediate one, as kubectl does. By itself, .NET ends a chain only at a self-signed root.
/// </summary>
internal sealed class TrustAnchors
{
    private readonly X509Certificate2Collection _anchors = [];

    public TrustAnchors(string pem) => _anchors.ImportFromPem(pem);

    /// <summary>Returns the options of a client that trusts nothing else.</summary>
    public SslClientAuthenticationOptions CreateOptions()
    {
        // Kubernetes has no revocation of certificates.
        var policy = new X509ChainPolicy
        {
            TrustMode = X509ChainTrustMode.CustomRootTrust,
            RevocationMode = X509RevocationMode.NoCheck,
            DisableCertificateDownloads = true,
        };
        policy.CustomTrustStore.AddRange(_anchors);
        policy.ExtraStore.AddRange(_anchors);
        return new SslClientAuthenticationOptions { CertificateChainPolicy = policy, RemoteCertificateValidationCallback = Validate };
    }

    /// <summary>Throws instead of returning <see langword="false"/>, which would hide the cause.</summary>
    private bool Validate(object sender, X509Certificate? certificate, X509Chain? chain, SslPolicyErrors errors)
    {
        bool isValid = errors == SslPolicyErrors.None || (errors == SslPolicyErrors.RemoteCertificateChainErrors && ReachesAnchor(chain!));
        if (!isValid)
        {
            string[] causes = [$"{errors}", .. chain?.ChainStatus.Select(status => $"{status.Status}") ?? []];
            throw new AuthenticationException($"The certificate is not valid: {string.Join(", ", causes)}.");
        }

        return isValid;
    }

    /// <summary>Returns whether a chain has no fault from the server's certificate up to an anchor. The rest does not matter.</summary>
    private bool ReachesAnchor(X509Chain chain)
    {
        foreach (X509ChainElement element in chain.ChainElements)
        {
            X509Certificate2 certificate = element.Certificate;
            if (_anchors.Any(anchor => anchor.RawDataMemory.Span.SequenceEqual(certificate.RawDataMemory.Span)))
            {
                return Array.TrueForAll(element.ChainElementStatus, status => status.Status == X509ChainStatusFlags.PartialChain)
                    && IsCurrent(certificate);
            }

            if (element.ChainElementStatus is not [])
            {
                return false;
            }
        }

        return false;
    }

    /// <summary>OpenSSL may skip the dates of a partial chain's last certificate. It checks the others by the system's clock.</summary>
    private static bool IsCurrent(X509Certificate2 certificate)
    {
        DateTimeOffset now = TimeProvider.System.GetUtcNow();
        return certificate.NotBefore <= now && now <= certificate.NotAfter;
    }
}
