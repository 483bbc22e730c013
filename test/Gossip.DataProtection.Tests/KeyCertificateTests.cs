using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.Hosting;

namespace Gossip.DataProtection.Tests;

/// <summary>The certificate of <c>ProtectKeysWithCertificate</c> is renewed.</summary>
[Category("Medium")]
[Parallelizable(ParallelScope.All)]
internal sealed class KeyCertificateTests : InstanceTest
{
    private const string Fix = "UnprotectKeysWithAnyCertificate";

    [Test]
    public async Task Instances_with_different_certificates_make_one_key_each_and_log_the_fix()
    {
        using X509Certificate2 old = Issue("old"), renewed = Issue("renewed");
        IHost first = await StartAsync("a", protection => protection.ProtectKeysWithCertificate(old));
        IHost second = await StartAsync("b", protection => protection.ProtectKeysWithCertificate(renewed));

        foreach (IHost host in new[] { first, second, first })
        {
            await Eventually.Async(() => first.Keys().Length == second.Keys().Length);
            Assert.That(host.Read(host.Protect("Ada")), Is.EqualTo("Ada"));
        }

        Assert.That(first.Keys(), Has.Length.EqualTo(2));
        foreach (Guid key in first.Keys())
        {
            Assert.That(Hosts.Log.Lines, Has.One.Contains(Fix).And.Contains($"{key}"));
        }
    }

    [Test]
    public async Task Instances_that_have_both_certificates_accept_each_others_logins()
    {
        using X509Certificate2 old = Issue("old"), renewed = Issue("renewed");
        IHost first = await StartAsync("a", keys => keys.ProtectKeysWithCertificate(old).UnprotectKeysWithAnyCertificate(old, renewed));
        IHost second = await StartAsync(
            "b", keys => keys.ProtectKeysWithCertificate(renewed).UnprotectKeysWithAnyCertificate(old, renewed));
        string earlier = first.Protect("Ada");

        Guid made = second.MakeKey();

        await Eventually.Async(() => first.Keys().Contains(made));
        Assert.That(first.Read(second.Protect("Bob")), Is.EqualTo("Bob"));
        Assert.That(second.Read(earlier), Is.EqualTo("Ada"));
        Assert.That(Hosts.Log.Lines, Has.None.Contains(Fix));
    }

    private static X509Certificate2 Issue(string name)
    {
        using var key = RSA.Create(2048);
        return new CertificateRequest($"CN={name}", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
    }
}
