using System.Text.RegularExpressions;

namespace Gossip.RepositoryTests.Source;

/// <summary>The TLS of Windows refuses a key that is only in memory. That of Linux takes it, so no test there shows the mistake.</summary>
public sealed partial class CertificateKeyTests
{
    [Test]
    public void Tests_of_TLS_get_the_keys_of_their_certificates_from_TestKey()
    {
        // The chaos tests need Linux.
        IEnumerable<string> withOwnKeys =
            from path in Repository.Files("test", "*.cs")
            where !path.StartsWith("test/Gossip.ChaosTests/", StringComparison.Ordinal)
            let source = Repository.Read(path)
            where KeyInMemory().IsMatch(source) && Tls().IsMatch(source)
            select path;

        Assert.That(withOwnKeys, Is.EqualTo(["test/Gossip.TestSupport/TestKey.cs"]));
    }

    [GeneratedRegex(@"\.(CopyWithPrivateKey|CreateSelfSigned|CreateFrom(Encrypted)?PemFile)\(|Flags\.EphemeralKeySet\b")]
    private static partial Regex KeyInMemory();

    [GeneratedRegex("TLS|Tls|Ssl|Https")]
    private static partial Regex Tls();
}
