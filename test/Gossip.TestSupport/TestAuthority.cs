using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Transports.Tls;

namespace Gossip.TestSupport;

/// <summary>A certificate authority of the test's own, real but for its short life.</summary>
internal sealed class TestAuthority : IDisposable
{
    private readonly TestKey _key = TestKey.Create();
    private readonly bool _isIntermediate;

    /// <param name="name">Its common name. That of an intermediate gets a unique ending, so that no store has its namesake.</param>
    /// <param name="parent">The issuer, if this is an intermediate authority.</param>
    /// <param name="uses">The uses to which it restricts its certificates. By default it allows all.</param>
    /// <param name="extension">A further extension of its certificate.</param>
    public TestAuthority(
        string name = "Test authority", TestAuthority? parent = null, string[]? uses = null, X509Extension? extension = null)
    {
        _isIntermediate = parent is not null;
        CertificateRequest request = _key.Request(new(_isIntermediate ? $"CN={name} {Guid.NewGuid():N}" : $"CN={name}"));
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509KeyUsageExtension(X509KeyUsageFlags.KeyCertSign | X509KeyUsageFlags.CrlSign, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        if (uses is not null)
        {
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([.. uses.Select(use => new Oid(use))], critical: false));
        }

        if (extension is not null)
        {
            request.CertificateExtensions.Add(extension);
        }

        DateTimeOffset now = DateTimeOffset.UtcNow;
        Certificate = parent is null
            ? _key.Sign(request, request.SubjectName, now.AddYears(-1), now.AddYears(1))
            : parent.Sign(request, now.AddDays(-300), now.AddDays(300));
    }

    /// <summary>Without the private key.</summary>
    public X509Certificate2 Certificate { get; }

    private X509AuthorityKeyIdentifierExtension KeyIdentifier =>
        X509AuthorityKeyIdentifierExtension.CreateFromCertificate(Certificate, includeKeyIdentifier: true, includeIssuerAndSerial: false);

    /// <summary>A certificate for a node, valid from and until this many hours from now.</summary>
    public X509Certificate2 Issue(string nodeName, double fromHours = -1, double untilHours = 24, string? usage = null)
    {
        using TestKey key = TestKey.Create();
        return Issue(Request(nodeName, key, usage), key, fromHours, untilHours);
    }

    /// <summary>A certificate for a subject and alternative names of any kind.</summary>
    public X509Certificate2 IssueFor(X500DistinguishedName subject, Action<SubjectAlternativeNameBuilder>? addNames = null)
    {
        using TestKey key = TestKey.Create();
        CertificateRequest request = key.Request(subject);
        if (addNames is not null)
        {
            var names = new SubjectAlternativeNameBuilder();
            addNames(names);
            request.CertificateExtensions.Add(names.Build());
        }

        return Issue(request, key, fromHours: -1, untilHours: 1);
    }

    /// <summary>A certificate that says where this authority publishes what it has revoked.</summary>
    public X509Certificate2 IssueWithListAt(string nodeName, string address) =>
        IssueWith(nodeName, CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([address]));

    /// <summary>A certificate for a node, with a further extension.</summary>
    public X509Certificate2 IssueWith(string nodeName, X509Extension extension)
    {
        using TestKey key = TestKey.Create();
        CertificateRequest request = Request(nodeName, key, usage: null);
        request.CertificateExtensions.Add(extension);
        request.CertificateExtensions.Add(KeyIdentifier);
        return Issue(request, key, fromHours: -1, untilHours: 1);
    }

    /// <summary>Signs any request. The certificate has no private key.</summary>
    public X509Certificate2 Sign(CertificateRequest request, DateTimeOffset from, DateTimeOffset until) =>
        _key.Sign(request, Certificate.SubjectName, from, until);

    /// <summary>A self-signed certificate.</summary>
    public static X509Certificate2 SelfSigned(string nodeName)
    {
        using TestKey key = TestKey.Create();
        return key.SelfSign(Request(nodeName, key, usage: null));
    }

    /// <summary>The list of what this authority has revoked.</summary>
    public byte[] RevocationList(params X509Certificate2[] revoked) => RevocationList(DateTimeOffset.UtcNow.AddDays(1), revoked);

    /// <inheritdoc cref="RevocationList(X509Certificate2[])"/>
    public byte[] RevocationList(DateTimeOffset renewalDue, params X509Certificate2[] revoked)
    {
        var builder = new CertificateRevocationListBuilder();
        Array.ForEach(revoked, certificate => builder.AddEntry(certificate));
        return Sign(builder, renewalDue);
    }

    /// <summary>Signs any revocation list.</summary>
    public byte[] Sign(CertificateRevocationListBuilder list, DateTimeOffset renewalDue) => list.Build(
        Certificate.SubjectName, _key.Signer, 1, renewalDue, HashAlgorithmName.SHA256, KeyIdentifier, renewalDue.AddDays(-2));

    /// <summary>Options of a node on loopback that trusts this authority and has a certificate of it.</summary>
    public TlsTransportOptions Options(string nodeName) => Options(nodeName, Issue(nodeName));

    /// <summary>Options of a node on loopback that trusts this authority.</summary>
    public TlsTransportOptions Options(string nodeName, X509Certificate2 certificate) => new()
    {
        NodeName = nodeName,
        Certificate = TlsCertificateSource.FromCallback(() => certificate),
        TrustedAuthorities = [Certificate],
        BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)],
    };

    public void Dispose()
    {
        // macOS has no such stores.
        if (_isIntermediate && !OperatingSystem.IsMacOS())
        {
            IntermediateStores.Remove(Certificate);
        }

        Certificate.Dispose();
        _key.Dispose();
    }

    private X509Certificate2 Issue(CertificateRequest request, TestKey key, double fromHours, double untilHours)
    {
        DateTimeOffset now = DateTimeOffset.UtcNow;
        using X509Certificate2 signed = Sign(request, now.AddHours(fromHours), now.AddHours(untilHours));
        return key.AttachTo(signed);
    }

    private static CertificateRequest Request(string nodeName, TestKey key, string? usage)
    {
        CertificateRequest request = key.Request(new($"CN={nodeName}"));
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(nodeName);
        request.CertificateExtensions.Add(names.Build());
        if (usage is not null)
        {
            request.CertificateExtensions.Add(new X509EnhancedKeyUsageExtension([new Oid(usage)], critical: true));
        }

        return request;
    }
}
