using Gossip.WineRunner;

namespace Gossip.RepositoryTests.Source;

/// <summary>test/on-wine excuses only the failures that a gap of Wine has caused.</summary>
public sealed class WineGapTests
{
    private const string NoUnixSockets = """
        System.PlatformNotSupportedException : Operation is not supported on this platform.
           at System.Net.Sockets.UnixDomainSocketEndPoint..ctor(String path, String boundFileName)
        """;

    [Test]
    public void A_failure_with_all_signs_of_a_gap_is_that_gap() =>
        Assert.That(WineGap.Behind(NoUnixSockets)?.Description, Is.EqualTo("Wine has no Unix sockets."));

    [TestCase("System.PlatformNotSupportedException : Operation is not supported on this platform.\n   at Gossip.Cluster.StartAsync()")]
    [TestCase("System.ArgumentOutOfRangeException : path\n   at System.Net.Sockets.UnixDomainSocketEndPoint..ctor(String path)")]
    [TestCase("AuthenticationTagMismatchException : The tag differs.\n   at System.Security.Cryptography.AeadCommon.Decrypt()")]
    [TestCase("CryptographicException : Unknown error (0xc10000bb)\n   at System.Security.Cryptography.HashProviderCng..ctor()")]
    [TestCase("Expected: \"no refusal\"\n  But was: \"it sent no certificate\"")]
    public void A_failure_that_only_resembles_a_gap_is_none(string failure) => Assert.That(WineGap.Behind(failure), Is.Null);

    [Test]
    public void A_gap_does_not_excuse_another_failure_of_the_same_test() =>
        Assert.That(WineGap.Behind("Expected: 2\n  But was: 1", NoUnixSockets), Is.Null);
}
