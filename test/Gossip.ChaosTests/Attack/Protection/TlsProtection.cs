using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Transports;
using Gossip.Transports.Tls;

namespace Gossip.ChaosTests.Attack.Protection;

/// <summary>Mutual TLS with an authority of the run's own.</summary>
internal sealed class TlsProtection : IProtection
{
    private const byte HandshakeRecord = 22;

    private readonly string _folder = TemporaryFolder.Create("attack");
    private readonly List<X509Certificate2> _issued = [];

    public TlsProtection()
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=The cluster's authority", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        Authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(2));
        File.WriteAllText(AuthorityPath, Authority.ExportCertificatePem());
    }

    /// <inheritdoc />
    public bool IsTls => true;

    /// <inheritdoc />
    public X509Certificate2 Authority { get; }

    private string AuthorityPath => Path.Combine(_folder, "ca.pem");

    /// <inheritdoc />
    public string[] AgentOptions(string nodeName)
    {
        X509Certificate2 certificate = Issue(nodeName);
        string path = Path.Combine(_folder, nodeName);
        File.WriteAllText($"{path}.pem", certificate.ExportCertificatePem());
        File.WriteAllText($"{path}.key", certificate.GetECDsaPrivateKey()!.ExportPkcs8PrivateKeyPem());
        return ["--tls-cert", $"{path}.pem", "--tls-key", $"{path}.key", "--tls-ca", AuthorityPath];
    }

    /// <inheritdoc />
    public GossipOptions Protect(string nodeName, int port = 0, Func<ITransport, ITransport>? wrap = null)
    {
        X509Certificate2 certificate = Issue(nodeName);
        var tls = new TlsTransport(new TlsTransportOptions
        {
            NodeName = nodeName,
            Certificate = TlsCertificateSource.FromCallback(() => certificate),
            TrustedAuthorities = [Authority],
            BindEndPoints = [new IPEndPoint(IPAddress.Loopback, port)],
        });
        return GossipOptions.Lan() with { NodeName = nodeName, Transport = wrap?.Invoke(tls) ?? tls };
    }

    /// <inheritdoc />
    public byte[] BeginPacket() => [];

    /// <inheritdoc />
    public byte[] BeginStream(uint announced) => [HandshakeRecord, 3, 1, (byte)(announced >> 8), (byte)announced];

    /// <inheritdoc />
    public void Dispose()
    {
        Authority.Dispose();
        _issued.ForEach(certificate => certificate.Dispose());
    }

    private X509Certificate2 Issue(string nodeName)
    {
        using ECDsa key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={nodeName}", key, HashAlgorithmName.SHA256);
        using X509Certificate2 signed = request.Create(Authority, Authority.NotBefore, Authority.NotAfter, RandomNumberGenerator.GetBytes(8));
        X509Certificate2 certificate = signed.CopyWithPrivateKey(key);
        lock (_issued)
        {
            _issued.Add(certificate);
        }

        return certificate;
    }
}
