using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Transports.Tls;

namespace Gossip.Tests.Tls;

/// <summary>What an authority has taken back is worth nothing any more.</summary>
public sealed class TlsRevocationTests : TlsFixture
{
    private const string NoLists = "macOS downloads no revocation lists.";

    private string _path = null!;

    [SetUp]
    public void ChoosePath() => _path = Path.Combine(Path.GetTempPath(), $"{Guid.NewGuid()}.crl");

    [TearDown]
    public void DeleteFile() => File.Delete(_path);

    [Test]
    public async Task A_revoked_certificate_is_refused_on_both_sides_with_the_reason()
    {
        X509Certificate2 revoked = Authority.Issue("bob");
        await File.WriteAllBytesAsync(_path, Authority.RevocationList(revoked));
        TlsTransport alice = await StartAsync(Options("alice") with { RevocationListPath = _path });
        TlsTransport bob = await StartAsync("bob", revoked), carol = await StartAsync("carol");

        Assert.That(await RefusalAsync(alice, AddressOf("bob", bob)), Does.Contain("its certificate CN=bob is revoked"));
        Assert.That(await RefusalAsync(bob, AddressOf("alice", alice)), Does.Contain("it refuses this node: its certificate CN=bob is revoked"));
        Assert.That(await RefusalAsync(alice, AddressOf("carol", carol)), Is.EqualTo("no refusal"));
    }

    [Test]
    public async Task A_changed_revocation_list_applies_from_the_next_handshake()
    {
        X509Certificate2 certificate = Authority.Issue("bob");
        await File.WriteAllTextAsync(_path, PemEncoding.WriteString("X509 CRL", Authority.RevocationList()));
        TlsTransport alice = await StartAsync(Options("alice") with { RevocationListPath = _path });
        TlsTransport bob = await StartAsync("bob", certificate);
        Assert.That(await RefusalAsync(alice, AddressOf("bob", bob)), Is.EqualTo("no refusal"));

        await File.WriteAllTextAsync(_path, PemEncoding.WriteString("X509 CRL", Authority.RevocationList(certificate)));
        Assert.That(await RefusalAsync(alice, AddressOf("bob", bob)), Does.Contain("is revoked"));

        await File.WriteAllTextAsync(_path, "nothing");
        Assert.That(await RefusalAsync(alice, AddressOf("bob", bob)), Does.Contain("is revoked"));
        Assert.That(Log.Lines, Has.Some.Contains($"Keeping what was read before: {_path} cannot be used: it has no section 'X509 CRL'"));
    }

    [Test]
    public async Task Revoking_an_intermediate_authority_revokes_its_certificates()
    {
        using var between = new TestAuthority("Between", Authority);
        X509Certificate2 certificate = between.Issue("bob");
        await File.WriteAllBytesAsync(_path, Authority.RevocationList(between.Certificate));
        TlsTransport alice = await StartAsync(Options("alice") with { RevocationListPath = _path });
        TlsTransport bob = await StartAsync(Options("bob") with { Certificate = TlsCertificateSource.FromCallback(() => certificate, [between.Certificate]) });

        Assert.That(await RefusalAsync(alice, AddressOf("bob", bob)), Does.Contain("is revoked"));
    }

    [Test]
    public async Task An_outdated_list_still_applies_and_is_warned_about()
    {
        X509Certificate2 revoked = Authority.Issue("bob");
        await File.WriteAllBytesAsync(_path, Authority.RevocationList(DateTimeOffset.UtcNow.AddHours(-1), revoked));
        TlsTransport alice = await StartAsync(Options("alice") with { RevocationListPath = _path });
        TlsTransport bob = await StartAsync("bob", revoked);

        Assert.That(await RefusalAsync(alice, AddressOf("bob", bob)), Does.Contain("is revoked"));
        Assert.That(Log.Lines, Has.Some.Contains($"Revocation list {_path} was due for renewal on"));
    }

    [Test]
    public async Task The_application_can_revoke_certificates_and_its_exceptions_refuse_them()
    {
        TlsTransport bob = await StartAsync("bob"), carol = await StartAsync("carol");
        TlsTransport alice = await StartAsync(Options("alice") with
        {
            IsRevoked = certificate => certificate.Subject == "CN=bob" ? true : throw new InvalidOperationException("no database"),
        });

        Assert.That(await RefusalAsync(alice, AddressOf("bob", bob)), Does.Contain("CN=bob is revoked"));
        Assert.That(await RefusalAsync(alice, AddressOf("carol", carol)), Does.Contain("is unknown: no database"));
    }

    [Test]
    [Platform(Exclude = "MacOsX", Reason = NoLists)]
    public async Task An_authority_that_publishes_its_list_is_asked()
    {
        using var server = new ListServer();
        X509Certificate2 revoked = Authority.IssueWithListAt("bob", server.Address), good = Authority.IssueWithListAt("carol", server.Address);
        server.Answer = Authority.RevocationList(revoked);
        TlsTransport alice = await StartAsync(Asking("alice"));
        TlsTransport bob = await StartAsync("bob", revoked), carol = await StartAsync("carol", good);

        Assert.That(await RefusalAsync(alice, AddressOf("carol", carol)), Is.EqualTo("no refusal"));
        Assert.That(await RefusalAsync(alice, AddressOf("bob", bob)), Does.Contain("its certificate CN=bob is revoked"));
        Assert.That(await RefusalAsync(bob, AddressOf("alice", alice)), Does.Contain("its certificate CN=bob is revoked"));
    }

    [Test]
    [Platform(Exclude = "MacOsX", Reason = NoLists)]
    public async Task Certificates_are_refused_when_the_authority_does_not_answer_in_time()
    {
        UnderWine.RequireMutualTls();
        using var server = new ListServer();
        var clock = new SkippingClock(Patience.Limit / 2);
        TlsTransport alice = await StartAsync(Asking("alice") with { TimeProvider = clock });
        TlsTransport[] peers = await Task.WhenAll(Enumerable.Range(0, 8).Select(number =>
            StartAsync($"peer-{number}", Authority.IssueWithListAt($"peer-{number}", $"{server.Address}{number}"))));
        Task<string[]> refusals = Task.WhenAll(peers.Select(peer => RefusalAsync(peer, AddressOf("alice", alice))));
        await EventuallyAsync(() => server.Questions > 0);
        clock.Skip();

        Assert.That(await refusals, Has.All.Contains("the revocation status of its certificate is unknown: there was no answer in time"));
        Assert.That(server.Questions, Is.GreaterThan(0).And.LessThanOrEqualTo(8));
    }

    [Test]
    public async Task A_stranger_cannot_make_a_node_download_a_list()
    {
        using var server = new ListServer();
        using var strangers = new TestAuthority("Strangers");
        TlsTransport alice = await StartAsync(Asking("alice"));
        TlsTransport stranger = await StartAsync("stranger", strangers.IssueWithListAt("stranger", server.Address));

        Assert.That(await RefusalAsync(stranger, AddressOf("alice", alice)), Does.Contain("which is not trusted"));
        Assert.That(server.Questions, Is.Zero);
    }

    [Test]
    public async Task A_stranger_cannot_make_a_node_download_its_issuer([Values] bool strangerDials, [Values] X509RevocationMode mode)
    {
        using var server = new ListServer { Answer = [] };
        using var strangers = new TestAuthority("Strangers");
        var issuerAt = new X509AuthorityInformationAccessExtension(ocspUris: null, caIssuersUris: [server.Address]);
        TlsTransport alice = await StartAsync(Asking("alice") with { RevocationMode = mode });
        TlsTransport stranger = await StartAsync("stranger", strangers.IssueWith("stranger", issuerAt));

        string refusal = strangerDials
            ? await RefusalAsync(stranger, AddressOf("alice", alice))
            : await RefusalAsync(alice, AddressOf("stranger", stranger));

        Assert.That(refusal, Does.Contain("which is not trusted"));
        Assert.That(server.Questions, Is.Zero);
    }

    [Test]
    public void A_list_without_a_trusted_signature_is_ignored()
    {
        using var strangers = new TestAuthority("Strangers");
        using var namesake = new TestAuthority();
        X509Certificate2 certificate = Authority.Issue("bob");

        Assert.That(() => Read(strangers.RevocationList(certificate), [Authority.Certificate]), Throws.TypeOf<CryptographicException>());
        Assert.That(() => Read(namesake.RevocationList(certificate), [Authority.Certificate]), Throws.TypeOf<CryptographicException>());
        Assert.That(Read(Authority.RevocationList(certificate), [Authority.Certificate]).Contains(certificate), Is.True);
    }

    [Test]
    public void An_RSA_signed_list_revokes_only_certificates_of_its_issuer()
    {
        using TestKey key = TestKey.CreateRsa();
        CertificateRequest request = key.Request(new("CN=RSA authority"));
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        request.CertificateExtensions.Add(new X509SubjectKeyIdentifierExtension(request.PublicKey, false));
        using X509Certificate2 authority = key.SelfSign(request);
        X509Certificate2 ofAnother = Authority.Issue("bob");
        var builder = new CertificateRevocationListBuilder();
        builder.AddEntry(ofAnother.SerialNumberBytes.Span);
        var identifier = X509AuthorityKeyIdentifierExtension.CreateFromCertificate(authority, true, false);
        byte[] list = builder.Build(authority.SubjectName, key.Signer, 1, authority.NotAfter, HashAlgorithmName.SHA384, identifier);

        Assert.That(Read(list, [Authority.Certificate, authority]).Contains(ofAnother), Is.False);
    }

    [Test]
    public void Damaged_lists_are_refused()
    {
        byte[] list = Authority.RevocationList(Authority.Issue("bob"));
        var random = new Random(20261126);
        for (int round = 0; round < 500; round++)
        {
            byte[] damaged = list[..random.Next(1, list.Length + 1)];
            damaged[random.Next(damaged.Length)] ^= (byte)random.Next(1, 256);
            Assert.That(() => Read(damaged, [Authority.Certificate]), Throws.TypeOf<CryptographicException>(), $"round {round}");
        }
    }

    private static RevocationLists Read(byte[] file, X509Certificate2Collection authorities) =>
        RevocationLists.Read(new PemFile(file), authorities);

    /// <summary>A node that asks authorities. The platform limits a download by the system's clock, to half of the handshake timeout.</summary>
    private TlsTransportOptions Asking(string name) => Unhurried.Tls(Options(name)) with { RevocationMode = X509RevocationMode.Online };
}
