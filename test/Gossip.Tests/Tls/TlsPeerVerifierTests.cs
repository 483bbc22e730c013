using System.Net.Security;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Transports.Tls;
using Microsoft.Extensions.Time.Testing;
using static Gossip.Tests.Tls.FileContent;

namespace Gossip.Tests.Tls;

/// <summary>The verdicts on a peer's certificate, without a connection.</summary>
public sealed class TlsPeerVerifierTests : TlsFixture
{
    private static readonly TimeSpan LinkAge = TimeSpan.FromMinutes(10);

    private TlsMetrics _metrics = null!;
    private FakeTimeProvider _time = null!;

    /// <summary>How a node stops trusting a peer.</summary>
    public enum Withdrawal
    {
        Root,
        Intermediate,
        Callback,
        Name,
    }

    [SetUp]
    public void CreateClock()
    {
        _metrics = new TlsMetrics("alice");
        _time = new FakeTimeProvider(DateTimeOffset.UtcNow);
    }

    [TearDown]
    public void DisposeMetrics() => _metrics.Dispose();

    private TlsTransportOptions Alice => Options("alice") with { TimeProvider = _time, MaximumLinkAge = LinkAge };

    [Test]
    public async Task A_listed_intermediate_counts_only_with_its_root_and_the_refusal_says_so()
    {
        using var issuer = new TestAuthority("Issuer", Authority);
        X509Certificate2 bob = issuer.Issue("bob");

        Assert.That(await CheckAsync(Alice with { TrustedAuthorities = [issuer.Certificate, Authority.Certificate] }, bob), Is.Null);
        Assert.That(
            (await CheckAsync(Alice with { TrustedAuthorities = [issuer.Certificate] }, bob))?.Message,
            Does.EndWith("is not trusted: the trusted authorities have an intermediate of its chain, but the root above that is missing"));
    }

    [Test]
    public async Task The_refusal_of_another_chain_does_not_speak_of_a_missing_root([Values] bool sendsRoot)
    {
        using var strangers = new TestAuthority("Strangers");
        using var issuer = new TestAuthority("Issuer", strangers);
        X509Certificate2[] sent = sendsRoot ? [issuer.Certificate, strangers.Certificate] : [issuer.Certificate];

        Assert.That((await CheckAsync(Alice, issuer.Issue("bob"), sent))?.Message, Does.EndWith("which is not trusted"));
    }

    [Test]
    public async Task The_refusal_of_a_use_names_the_authority_that_forbids_it()
    {
        using var issuer = new TestAuthority("Issuer", Authority, [CertificateChains.ServerAuthentication]);

        TlsFailureException? failure = await CheckAsync(Alice, issuer.Issue("bob"), issuer.Certificate);

        Assert.That(failure?.Message, Does.Contain($"for this side of TLS, because its authority {issuer.Certificate.Subject}"));
    }

    [TestCase(400, "expired on")]
    [TestCase(-330, "is not valid before")]
    public async Task The_refusal_of_a_time_names_the_authority_if_that_is_not_valid(int days, string reason)
    {
        using var issuer = new TestAuthority("Issuer", Authority);
        X509Certificate2 bob = issuer.Issue("bob", -500 * 24, 500 * 24);
        TlsTransportOptions options = Alice with { TimeProvider = new FakeTimeProvider(DateTimeOffset.UtcNow.AddDays(days)) };

        Assert.That((await CheckAsync(options, bob, issuer.Certificate))?.Message, Does.Contain($"{issuer.Certificate.Subject} {reason}"));
    }

    [Test]
    public async Task A_certificate_in_its_first_or_last_second_is_not_blamed_for_its_authority([Values] bool isLast)
    {
        using var issuer = new TestAuthority("Issuer", Authority);
        X509Certificate2 bob = issuer.Issue("bob", -330 * 24, 330 * 24);
        var time = new FakeTimeProvider((isLast ? bob.NotAfter : bob.NotBefore).ToUniversalTime());

        TlsFailureException? failure = await CheckAsync(Alice with { TimeProvider = time }, bob, issuer.Certificate);

        Assert.That(failure?.Message, Does.Contain(issuer.Certificate.Subject));
    }

    [Test]
    public async Task A_certificate_that_a_node_has_issued_is_refused()
    {
        using TestKey key = TestKey.Create();
        DateTimeOffset now = DateTimeOffset.UtcNow;
        CertificateRequest request = key.Request(new("CN=carol"));
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(certificateAuthority: false, false, 0, critical: true));
        using X509Certificate2 carol = Authority.Sign(request, now.AddHours(-1), now.AddHours(1));
        using TestKey other = TestKey.Create();
        using X509Certificate2 bob = key.Sign(other.Request(new("CN=bob")), carol.SubjectName, now.AddHours(-1), now.AddHours(1));

        Assert.That((await CheckAsync(Alice, bob, carol))?.Failure, Is.AnyOf(TlsFailure.InvalidChain, TlsFailure.UnknownAuthority));
    }

    [TestCase(false, true, SslPolicyErrors.None)]
    [TestCase(true, false, SslPolicyErrors.None)]
    [TestCase(true, true, SslPolicyErrors.RemoteCertificateNotAvailable)]
    public async Task Each_sign_of_a_missing_certificate_refuses_the_peer(bool hasCertificate, bool hasChain, SslPolicyErrors errors)
    {
        using var chain = new X509Chain();

        TlsFailureException? failure =
            await Verifier(Alice).CheckAsync(hasCertificate ? Authority.Issue("bob") : null, hasChain ? chain : null, errors, Deadline);

        Assert.That(failure?.Failure, Is.EqualTo(TlsFailure.NoCertificate));
    }

    [Test]
    [Platform("Linux", Reason = "The other systems differ in what they require of a certificate that names no list.")]
    public async Task A_certificate_whose_authority_cannot_be_asked_is_refused()
    {
        TlsFailureException? failure = await CheckAsync(Alice with { RevocationMode = X509RevocationMode.Offline }, Authority.Issue("bob"));

        Assert.That(failure?.Message, Is.EqualTo("the revocation status of its certificate CN=bob is unknown"));
    }

    [TestCase(0, 0)]
    [TestCase(1, 1)]
    public async Task A_list_is_reported_only_after_its_renewal_was_due(int secondsLate, int warnings)
    {
        var due = DateTimeOffset.FromUnixTimeSeconds(_time.GetUtcNow().ToUnixTimeSeconds() + 60);
        _time.SetUtcNow(due.AddSeconds(secondsLate));

        await CheckAsync(Alice with { RevocationListPath = Write(Authority.RevocationList(due)) }, Authority.Issue("bob"));

        Assert.That(Log.Entries.Count(entry => entry.Id == 522), Is.EqualTo(warnings));
    }

    [Test]
    public async Task A_refusal_stands_without_asking_the_authority()
    {
        TlsTransportOptions options = Alice with { RevocationMode = X509RevocationMode.Offline, IsRevoked = _ => true };

        Assert.That((await CheckAsync(options, Authority.Issue("bob")))?.Failure, Is.EqualTo(TlsFailure.Revoked));
    }

    [Test]
    [Platform("Linux", Reason = "Only OpenSSL takes a certificate for expired in its last second.")]
    public async Task A_certificate_that_ends_as_it_begins_has_expired()
    {
        DateTimeOffset now = DateTimeOffset.FromUnixTimeSeconds(_time.GetUtcNow().ToUnixTimeSeconds() + 1);
        using TestKey key = TestKey.Create();
        _time.SetUtcNow(now);

        TlsFailureException? failure = await CheckAsync(Alice, Authority.Sign(key.Request(new("CN=bob")), now, now));

        Assert.That(failure?.Failure, Is.EqualTo(TlsFailure.Expired));
    }

    [Test]
    public void An_unusable_file_is_found_before_the_first_handshake()
    {
        TlsTransportOptions[] all =
        [
            Alice with { RevocationListPath = Write("") },
            Alice with { TrustedAuthorities = null, TrustedAuthoritiesPath = Write("") },
        ];

        Array.ForEach(all, options => Assert.That(Verifier(options).Prepare, Throws.TypeOf<TlsFailureException>()));
    }

    [Test]
    public async Task A_link_that_ends_releases_its_certificate()
    {
        X509Certificate2? shown = null;
        TlsPeerVerifier verifier = Verifier(Alice with { IsRevoked = certificate => (shown = certificate).Subject == "CN=bob" });
        Task link = verifier.WaitUntilInvalidAsync([Authority.Issue("bob").RawData], "bob", Deadline);

        _time.Advance(LinkAge);
        await link;

        Assert.That(shown?.Handle, Is.EqualTo(IntPtr.Zero));
    }

    [Test]
    public async Task A_link_lasts_through_its_checks_until_its_certificate_expires()
    {
        using var issuer = new TestAuthority("Issuer", Authority);
        X509Certificate2 bob = issuer.Issue("bob", untilHours: 0.25);
        var timers = new CountedTimers(_time);
        TlsPeerVerifier verifier = Verifier(Alice with { TimeProvider = timers });
        Task link = verifier.WaitUntilInvalidAsync([bob.RawData, issuer.Certificate.RawData], "bob", Deadline);

        _time.Advance(LinkAge);
        await EventuallyAsync(() => timers.Count == 2 || link.IsCompleted);
        Assert.That(link.IsCompleted, Is.False);

        _time.SetUtcNow(bob.NotAfter.ToUniversalTime());
        await link;
    }

    [Test]
    public void A_link_whose_certificate_has_expired_ends_without_a_check([Values(0, 1)] int millisecondsAgo)
    {
        X509Certificate2 bob = Authority.Issue("bob");
        _time.SetUtcNow(bob.NotAfter.ToUniversalTime().AddMilliseconds(millisecondsAgo));

        // A check would fail to read this file.
        TlsPeerVerifier verifier = Verifier(Alice with { TrustedAuthorities = null, TrustedAuthoritiesPath = Write("") });

        Assert.That(verifier.WaitUntilInvalidAsync([bob.RawData], "bob", Deadline).IsCompletedSuccessfully);
    }

    [Test]
    public async Task A_link_ends_at_the_first_check_after_its_certificate_is_revoked()
    {
        X509Certificate2 bob = Authority.Issue("bob");
        string path = Write(Authority.RevocationList());
        TlsPeerVerifier verifier = Verifier(Alice with { RevocationListPath = path });
        verifier.Prepare();
        Task link = verifier.WaitUntilInvalidAsync([bob.RawData], "bob", Deadline);

        await File.WriteAllBytesAsync(path, Authority.RevocationList(bob));
        _time.Advance(LinkAge);

        await Assert.ThatAsync(() => link, Throws.Nothing);
    }

    [Test]
    public async Task A_link_ends_at_the_first_check_after_its_name_is_no_longer_allowed()
    {
        TlsPeerVerifier verifier = Verifier(Alice with { PeerIdentity = TlsPeerIdentity.FromRule((_, _) => false) });
        Task link = verifier.WaitUntilInvalidAsync([Authority.Issue("bob").RawData], "bob", Deadline);

        _time.Advance(LinkAge);

        await Assert.ThatAsync(() => link, Throws.Nothing);
    }

    [Test]
    public async Task A_link_ends_at_a_later_check_if_its_trust_is_withdrawn_then([Values] Withdrawal withdrawal)
    {
        using var other = new TestAuthority("Other");
        using var issuer = new TestAuthority("Issuer", Authority);
        X509Certificate2 bob = issuer.Issue("bob");
        string authorities = Write(Pem(other.Certificate) + Pem(Authority.Certificate));
        string list = Write(other.RevocationList());
        bool isWithdrawn = false;
        var timers = new CountedTimers(_time, LinkAge);
        TlsPeerVerifier verifier = Verifier(Alice with
        {
            TimeProvider = timers,
            TrustedAuthorities = null,
            TrustedAuthoritiesPath = authorities,
            RevocationListPath = list,
            IsRevoked = _ => isWithdrawn && withdrawal == Withdrawal.Callback,
            PeerIdentity = TlsPeerIdentity.FromRule((_, _) => !(isWithdrawn && withdrawal == Withdrawal.Name)),
        });
        verifier.Prepare();
        Task link = verifier.WaitUntilInvalidAsync([bob.RawData, issuer.Certificate.RawData], "bob", Deadline);
        Assert.That(await PassesCheckAsync(link, timers));

        isWithdrawn = true;
        if (withdrawal == Withdrawal.Root)
        {
            await File.WriteAllTextAsync(authorities, Pem(other.Certificate));
        }
        else if (withdrawal == Withdrawal.Intermediate)
        {
            await File.WriteAllTextAsync(list, Pem("X509 CRL", Authority.RevocationList(issuer.Certificate)));
        }

        Assert.That(await PassesCheckAsync(link, timers), Is.False);
        await link;
    }

    [TestCase(X509RevocationMode.NoCheck, true)]
    [TestCase(X509RevocationMode.Offline, false)]
    [Platform("Linux", Reason = "The other systems differ in what they require of a certificate that names no list.")]
    public async Task The_check_of_a_link_asks_the_authority_as_a_handshake_does(X509RevocationMode mode, bool lasts)
    {
        var timers = new CountedTimers(_time, LinkAge);
        TlsPeerVerifier verifier = Verifier(Alice with { TimeProvider = timers, RevocationMode = mode });
        Task link = verifier.WaitUntilInvalidAsync([Authority.Issue("bob").RawData], "bob", Deadline);

        Assert.That(await PassesCheckAsync(link, timers), Is.EqualTo(lasts));
    }

    [Test]
    public async Task A_link_whose_certificate_expires_at_its_check_waits_for_no_file()
    {
        X509Certificate2 bob = Authority.Issue("bob");
        string path = Write(Authority.RevocationList());
        _time.SetUtcNow(bob.NotAfter.ToUniversalTime() - LinkAge);
        TlsPeerVerifier verifier = Verifier(Alice with { RevocationListPath = path });
        verifier.Prepare();
        Task link = verifier.WaitUntilInvalidAsync([bob.RawData], "bob", Deadline);

        File.Delete(path);
        _time.Advance(LinkAge);
        await link;

        Assert.That(verifier.Fault, Is.Null);
    }

    private async Task<bool> PassesCheckAsync(Task link, CountedTimers timers)
    {
        int waits = timers.Count;
        _time.Advance(LinkAge);
        await EventuallyAsync(() => timers.Count > waits || link.IsCompleted);
        return !link.IsCompleted;
    }

    private TlsPeerVerifier Verifier(TlsTransportOptions options)
    {
        UnderWine.RequireMutualTls();
        return new(options, new TlsReports(Log, _metrics, TimeSpan.Zero, _time));
    }

    /// <summary>Builds the chain as a TLS server does for its client.</summary>
    private async Task<TlsFailureException?> CheckAsync(TlsTransportOptions options, X509Certificate2 peer, params X509Certificate2[] sent)
    {
        TlsPeerVerifier verifier = Verifier(options);
        using var chain = new X509Chain { ChainPolicy = verifier.ChainPolicy() };
        chain.ChainPolicy.ExtraStore.AddRange(sent);
        chain.ChainPolicy.ApplicationPolicy.Add(new Oid(CertificateChains.ClientAuthentication));
        SslPolicyErrors errors = chain.Build(peer) ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateChainErrors;
        return await verifier.CheckAsync(peer, chain, errors, Deadline);
    }

    /// <summary>Shows when a wait has begun, so that the test moves the clock only afterwards.</summary>
    /// <param name="time">The clock.</param>
    /// <param name="shortest">Shorter waits, such as those for a file, are not counted.</param>
    private sealed class CountedTimers(TimeProvider time, TimeSpan shortest = default) : TimeProvider
    {
        private int _count;

        public int Count => Volatile.Read(ref _count);

        public override DateTimeOffset GetUtcNow() => time.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            ITimer timer = time.CreateTimer(callback, state, dueTime, period);
            if (dueTime >= shortest)
            {
                Interlocked.Increment(ref _count);
            }

            return timer;
        }
    }
}
