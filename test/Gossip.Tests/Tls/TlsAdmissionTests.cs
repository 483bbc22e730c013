using System.Formats.Asn1;
using System.Security.Cryptography.X509Certificates;
using Gossip.Transports;
using Gossip.Transports.Tls;
using static Gossip.Tests.Tls.FileContent;

namespace Gossip.Tests.Tls;

/// <summary>
/// Each reason to refuse a peer, on each kind of connection. Alice decides about Bob, whose chain has two intermediates. The same setup
/// without the reason admits him.
/// </summary>
[Category("Medium")]
public sealed class TlsAdmissionTests : TlsFixture
{
    public enum Reason
    {
        LaterEntryOfList,
        LowerIntermediateOnList,
        UpperIntermediateOnList,
        ListBesideCallback,
        CallbackBesideList,
        NameConstraint,
        LongerName,
        ShorterName,
        Wildcard,
        RootMissingFromFile,
    }

    [Test]
    public async Task A_peer_is_admitted_on_no_path_while_a_reason_applies([Values] Reason reason, [Values] bool applies)
    {
        using var upper = new TestAuthority("Upper", Authority);
        string permitted = applies && reason == Reason.NameConstraint ? "laptops.test" : "shop.test";
        using var lower = new TestAuthority("Lower", upper, extension: OnlyFor(permitted));
        X509Certificate2 certificate = lower.Issue(applies ? NameFor(reason) : "bob.shop.test");
        X509Certificate2[] revoked = !applies ? [] : reason switch
        {
            Reason.LaterEntryOfList or Reason.ListBesideCallback => [certificate],
            Reason.LowerIntermediateOnList => [lower.Certificate],
            Reason.UpperIntermediateOnList => [upper.Certificate],
            _ => [],
        };
        using var other = new TestAuthority("Other");
        TestAuthority[] trusted = [applies && reason == Reason.RootMissingFromFile ? other : Authority, upper, lower];
        TlsTransportOptions alice = Options("alice") with
        {
            TrustedAuthorities = null,
            TrustedAuthoritiesPath = Write(string.Concat(trusted.Select(authority => Pem(authority.Certificate)))),
            RevocationListPath = Write(string.Concat(trusted.Select(authority => ListOf(authority, revoked)))),
            IsRevoked = reason switch
            {
                Reason.CallbackBesideList => peer => applies && peer.Subject == certificate.Subject,
                Reason.ListBesideCallback => _ => false,
                _ => null,
            },
        };

        Assert.That(await TryEachPathAsync(alice, certificate, lower, upper), Is.All.EqualTo(!applies));
    }

    [Test]
    [Platform(Exclude = "MacOsX", Reason = "macOS downloads no revocation lists.")]
    public async Task An_intermediate_is_refused_if_its_root_publishes_its_revocation([Values] bool isRevoked)
    {
        using ListServer ofRoot = new(), ofIssuer = new();
        X509Extension listAt = CertificateRevocationListBuilder.BuildCrlDistributionPointExtension([ofRoot.Address]);
        using var issuer = new TestAuthority("Issuer", Authority, extension: listAt);
        ofRoot.Answer = Authority.RevocationList(isRevoked ? [issuer.Certificate] : []);
        ofIssuer.Answer = issuer.RevocationList();
        TlsTransportOptions alice = Unhurried.Tls(Options("alice")) with { RevocationMode = X509RevocationMode.Online };

        bool[] admitted = await TryEachPathAsync(alice, issuer.IssueWithListAt("bob.shop.test", ofIssuer.Address), issuer);

        Assert.That(admitted, Is.All.EqualTo(!isRevoked));
    }

    private static string NameFor(Reason reason) => reason switch
    {
        Reason.LongerName => "bob.shop.test.shop.test",
        Reason.ShorterName => "shop.test",
        Reason.Wildcard => "*.shop.test",
        _ => "bob.shop.test",
    };

    /// <summary>A list with those of the certificates that the authority has issued, after another entry.</summary>
    private static string ListOf(TestAuthority authority, X509Certificate2[] revoked)
    {
        IEnumerable<X509Certificate2> own = revoked.Where(certificate => certificate.Issuer == authority.Certificate.Subject);
        var list = new CertificateRevocationListBuilder();
        list.AddEntry([1]);
        foreach (X509Certificate2 certificate in own)
        {
            list.AddEntry(certificate);
        }

        return Pem("X509 CRL", authority.Sign(list, DateTimeOffset.UtcNow.AddDays(1)));
    }

    /// <summary>The name constraint of RFC 5280 §4.2.1.10, with one permitted DNS name.</summary>
    private static X509Extension OnlyFor(string domain)
    {
        var constraints = new AsnWriter(AsnEncodingRules.DER);
        using (constraints.PushSequence())
        using (constraints.PushSequence(new Asn1Tag(TagClass.ContextSpecific, 0)))
        using (constraints.PushSequence())
        {
            constraints.WriteCharacterString(UniversalTagNumber.IA5String, domain, new Asn1Tag(TagClass.ContextSpecific, 2));
        }

        return new X509Extension("2.5.29.30", constraints.Encode(), critical: true);
    }

    /// <returns>Whether a connection comes about when Bob dials, when Alice dials him by name, and when she dials him as a seed.</returns>
    private async Task<bool[]> TryEachPathAsync(TlsTransportOptions options, X509Certificate2 certificate, params TestAuthority[] sent)
    {
        TlsTransport alice = await StartAsync(options);
        TlsTransport bob = await StartAsync(Options("bob.shop.test", certificate) with
        {
            Certificate = TlsCertificateSource.FromCallback(() => certificate, [.. sent.Select(authority => authority.Certificate)]),
        });
        return
        [
            await ConnectsAsync(bob, AddressOf("alice", alice)),
            await ConnectsAsync(alice, AddressOf("bob.shop.test", bob)),
            await ConnectsAsync(alice, AddressOf("", bob)),
        ];
    }

    private async Task<bool> ConnectsAsync(TlsTransport from, NodeAddress to) => await RefusalAsync(from, to) == "no refusal";
}
