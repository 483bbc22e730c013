using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text.Json;
using Gossip.Messaging;
using Gossip.Transports.Tls;

namespace Gossip.MessagingBench;

/// <summary>
/// Shows why packets over TLS avoid a busy link (docs/design/architecture.md). A short reliable message goes before all data that waits for its link, as a
/// ping would, but not before the data that the kernel has taken. Needs a slow network.
/// </summary>
internal static class BusyLink
{
    public static async Task MeasureAsync(int seconds)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest("CN=authority", key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        using X509Certificate2 authority = request.CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        await using Cluster alice = await StartAsync("alice", authority), bob = await StartAsync("bob", authority);
        await bob.JoinAsync([$"alice/{alice.LocalMember.EndPoint}"]);
        await using Messenger first = Messenger.Start(alice), second = Messenger.Start(bob);
        await second.Subscribe<byte[]>().AddAsync("bulk");
        List<double> pings = [], messages = [];

        for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began).TotalSeconds < seconds;)
        {
            await first.PublishAsync("bulk", new byte[4 << 20]);
            pings.Add((await alice.PingAsync(bob.LocalMember)).TotalMilliseconds);
            long sent = Stopwatch.GetTimestamp();
            await alice.SendAsync(bob.LocalMember, new byte[50], Delivery.Reliable);
            messages.Add(Stopwatch.GetElapsedTime(sent).TotalMilliseconds);
        }

        Console.WriteLine(JsonSerializer.Serialize(new
        {
            ping_ms = pings.Order().ElementAt(pings.Count / 2),
            link_ms = messages.Order().ElementAt(messages.Count / 2),
        }));
    }

    private static Task<Cluster> StartAsync(string name, X509Certificate2 authority)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(name);
        request.CertificateExtensions.Add(names.Build());
        using X509Certificate2 signed = request.Create(authority, DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1), RandomNumberGenerator.GetBytes(8));
        X509Certificate2 certificate = signed.CopyWithPrivateKey(key);
        return Cluster.StartAsync(GossipOptions.Lan() with
        {
            NodeName = name,
            Transport = new TlsTransport(new TlsTransportOptions
            {
                NodeName = name,
                BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)],
                Certificate = TlsCertificateSource.FromCallback(() => certificate),
                TrustedAuthorities = [authority],
            }),
        });
    }
}
