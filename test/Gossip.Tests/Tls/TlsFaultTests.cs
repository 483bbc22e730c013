using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using Gossip.Transports;
using Gossip.Transports.Tls;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;

namespace Gossip.Tests.Tls;

/// <summary>What strangers and broken networks make the platform throw costs one connection, and nothing else.</summary>
[SuppressMessage("Security", "CA5359", Justification = "It plays those who are not to be trusted.")]
public sealed class TlsFaultTests : TlsFixture
{
    /// <summary>A record of TLS that does not decrypt.</summary>
    private static readonly byte[] Junk = [23, 3, 3, 0, 30, .. Enumerable.Range(1, 30).Select(number => (byte)number)];

    /// <summary>Extensions that the platform reads while it builds a chain, and throws at.</summary>
    private static readonly string[] MalformedExtensions = ["2.5.29.37", "2.5.29.32", "2.5.29.36", "2.5.29.19", "2.5.29.17", "2.5.29.54", "2.5.29.33"];

    [TestCaseSource(nameof(MalformedExtensions))]
    public async Task A_malformed_certificate_fails_the_connection_as_documented(string extension)
    {
        UnderWine.RequireMutualTls();
        using X509Certificate2 malformed = Malformed("bob", extension);
        using Socket listener = RawTlsPeer.Listen();
        TlsTransport alice = await StartAsync("alice");
        Task serving = ShowAsync(listener, malformed);

        string refusal = await RefusalAsync(alice, new NodeAddress("bob", (IPEndPoint)listener.LocalEndPoint!));

        Assert.That(refusal, Does.StartWith("Cannot connect to bob/127.0.0.1"));
        await serving;
    }

    [Test]
    public async Task Packets_reach_a_peer_again_after_a_stranger_answered_at_its_address()
    {
        UnderWine.RequireMutualTls();
        using X509Certificate2 malformed = Malformed("bob", MalformedExtensions[0]);
        IPEndPoint place = FreePort.Next();
        var time = new FakeTimeProvider(DateTimeOffset.UtcNow);
        TlsTransport alice = await StartAsync(Options("alice") with { TimeProvider = time, SendQueueDepth = 65_536 });
        using (var listener = new TcpListener(place))
        {
            listener.Start();
            Task serving = ShowAsync(listener.Server, malformed);
            alice.TrySendPacket([1], new NodeAddress("bob", place));
            await serving;
        }

        // The queue has room, so a packet is refused only once the attempt has failed.
        await EventuallyAsync(() => !alice.TrySendPacket([1], new NodeAddress("bob", place)));
        TlsTransport bob = await StartAsync(Options("bob") with { BindEndPoints = [place] });
        time.Advance(TimeSpan.FromSeconds(2));

        await DeliverAsync(alice, bob, AddressOf("bob", bob), [2]);
    }

    [Test]
    public async Task Junk_within_a_stream_breaks_it_with_an_IOException()
    {
        TlsTransport bob = await StartAsync("bob");
        await using RawTlsPeer raw = await RawTlsPeer.ConnectAsync(bob.LocalEndPoints[0], Authority.Issue("raw"), Deadline);
        await TlsPreamble.WriteAsync(raw.Stream, new TlsPreamble(TlsPreambleKind.Stream, 0, "raw"), Deadline);
        await using Stream stream = (await bob.Connections.ReadAsync(Deadline)).Stream;

        await raw.Socket.SendAsync(Junk, Deadline);

        Assert.That(async () => await stream.ReadAsync(new byte[1], Deadline), Throws.InstanceOf<IOException>());
    }

    [TestCase(null)]
    [TestCase(TlsPreambleKind.Packets)]
    public async Task Junk_on_a_connection_ends_it_and_the_transport_keeps_running(object? kind)
    {
        TlsTransport bob = await StartAsync("bob"), alice = await StartAsync("alice");
        await using RawTlsPeer raw = await RawTlsPeer.ConnectAsync(bob.LocalEndPoints[0], Authority.Issue("raw"), Deadline);
        if (kind is TlsPreambleKind known)
        {
            await TlsPreamble.WriteAsync(raw.Stream, new TlsPreamble(known, 9, "raw"), Deadline);
            await TlsPreamble.ReadAsync(raw.Stream, Deadline);
        }

        await raw.Socket.SendAsync(Junk, Deadline);

        await DeliverAsync(alice, bob, AddressOf("bob", bob), [1]);
        await bob.DisposeAsync().AsTask().WaitAsync(Deadline);
    }

    [Test]
    public async Task Only_a_valid_certificate_earns_its_address_the_reserved_places([Values] bool isValid)
    {
        UnderWine.RequireMutualTls();
        TlsTransport bob = await StartAsync("bob", isValid ? Authority.Issue("bob") : TestAuthority.SelfSigned("bob"));
        TlsTransportOptions options = Options("alice");
        using var metrics = new TlsMetrics("alice");
        var reports = new TlsReports(Log, metrics, TimeSpan.Zero, options.TimeProvider);
        var handshaker = new TlsHandshaker(options, new TlsPeerVerifier(options, reports), reports);

        await Assert.ThatAsync(DialAsync, isValid ? Throws.Nothing : Throws.TypeOf<TlsFailureException>());

        Assert.That(handshaker.HasTrusted(IPAddress.Loopback), Is.EqualTo(isValid));

        async Task DialAsync()
        {
            TlsPeerConnection connection = await handshaker.DialAsync(AddressOf("bob", bob), TlsPreambleKind.Stream, from: null, Deadline);
            await connection.Stream.DisposeAsync();
        }
    }

    [Test]
    public async Task A_logger_that_throws_loses_only_its_lines()
    {
        TlsTransport bob = await StartAsync(Options("bob") with { LoggerFactory = new ThrowingLog() }), alice = await StartAsync("alice");
        TlsTransport mallory = await StartAsync("mallory", TestAuthority.SelfSigned("mallory"));

        Assert.That(await RefusalAsync(mallory, AddressOf("bob", bob)), Does.Contain("it refuses this node"));
        await DeliverAsync(alice, bob, AddressOf("bob", bob), [1]);
        await bob.DisposeAsync().AsTask().WaitAsync(Deadline);
    }

    [Test]
    public async Task Work_that_fails_is_reported_and_does_not_fault_the_end()
    {
        var failures = new ConcurrentBag<string>();
        var tasks = new RunningTasks(TaskScheduler.Default, exception => failures.Add(exception.Message));

        tasks.Start(() => throw new InvalidOperationException("at once"));
        tasks.Start(async () =>
        {
            await Task.Yield();
            throw new InvalidOperationException("later");
        });
        await tasks.WhenAllAsync();

        Assert.That(failures, Is.EquivalentTo(new[] { "at once", "later" }));
    }

    [Test]
    public async Task Messages_about_a_certificate_are_short_even_with_long_names()
    {
        using var strangers = new TestAuthority("Strangers");
        TlsTransport bob = await StartAsync("bob");
        foreach (TestAuthority authority in (TestAuthority[])[strangers, Authority])
        {
            // Windows takes no message of a handshake above 32 KiB.
            X509Certificate2 certificate = authority.IssueFor(new($"CN={new string('x', 10_000)}"));
            await using RawTlsPeer raw = await RawTlsPeer.ConnectAsync(bob.LocalEndPoints[0], certificate, Deadline);
            await TlsPreamble.WriteAsync(raw.Stream, new TlsPreamble(TlsPreambleKind.Stream, 0, "raw"), Deadline);

            Assert.That((await TlsPreamble.ReadAsync(raw.Stream, Deadline)).Text, Has.Length.LessThan(400).And.Contains("..."));
        }

        await EventuallyAsync(() => Log.Lines.Count(line => line.Contains("...")) == 2);
        Assert.That(Log.Lines, Has.All.Length.LessThan(600));
    }

    [Test]
    public async Task No_text_of_a_peer_begins_a_line_in_the_log([Values("subject", "issuer", "name", "refusal")] string place)
    {
        const string Text = "x\r\nforged";
        var subject = new X500DistinguishedNameBuilder();
        subject.AddCommonName(place is "subject" or "issuer" ? Text : "raw");
        using TestKey key = TestKey.Create();
        X509Certificate2 certificate = place == "issuer" ? key.SelfSign(key.Request(subject.Build())) : Authority.IssueFor(subject.Build());
        TlsTransport bob = await StartAsync("bob");

        await using (RawTlsPeer raw = await RawTlsPeer.ConnectAsync(bob.LocalEndPoints[0], certificate, Deadline))
        {
            TlsPreambleKind kind = place == "refusal" ? TlsPreambleKind.Refusal : TlsPreambleKind.Stream;
            await TlsPreamble.WriteAsync(raw.Stream, new TlsPreamble(kind, 0, place is "name" or "refusal" ? Text : "raw"), Deadline);
            await EndOfAsync(raw);
        }

        await EventuallyAsync(() => Log.Lines.Any(line => line.Contains("forged")));
        Assert.That(Log.Lines, Has.None.Contains("\r").And.None.Contains("\n"));

        async Task EndOfAsync(RawTlsPeer raw)
        {
            Task reading = raw.Stream.CopyToAsync(Stream.Null, Deadline);
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // a refusal may end with a reset
        }
    }

    private static X509Certificate2 Malformed(string name, string extension)
    {
        using TestKey key = TestKey.Create();
        CertificateRequest request = key.Request(new($"CN={name}"));
        request.CertificateExtensions.Add(new X509Extension(extension, [0x30, 0x03, 0x06, 0x05, 0x00], critical: false));
        return key.SelfSign(request);
    }

    /// <summary>Shows a certificate to the next that connects, and hangs up when it has had an answer.</summary>
    private async Task ShowAsync(Socket listener, X509Certificate2 certificate)
    {
        try
        {
            using Socket socket = await listener.AcceptAsync(Deadline);
            await using var stream = new SslStream(new NetworkStream(socket));
            await stream.AuthenticateAsServerAsync(
                new SslServerAuthenticationOptions
                {
                    ServerCertificateContext = SslStreamCertificateContext.Create(certificate, null, offline: true),
                    ClientCertificateRequired = true,
                    RemoteCertificateValidationCallback = (_, _, _, _) => true,
                },
                Deadline);
            await stream.ReadAtLeastAsync(new byte[1024], 1, throwOnEndOfStream: false, Deadline);
        }
        catch (IOException)
        {
            // Refused without a word.
        }
    }
}
