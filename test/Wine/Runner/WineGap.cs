namespace Gossip.WineRunner;

/// <summary>Something that Windows has, and Wine 10 lacks.</summary>
/// <param name="Description">What is missing.</param>
/// <param name="Signs">Texts that a failure has, all of them, only if it has met this gap.</param>
internal sealed record WineGap(string Description, params string[] Signs)
{
    /// <summary>All gaps that the tests meet. The class <c>UnderWine</c> throws where Wine itself gives no distinct error.</summary>
    public static readonly WineGap[] All =
    [
        new(
            "Wine's TLS can neither ask a client for its certificate, nor turn the resumption of sessions off.",
            "PlatformNotSupportedException", "Wine lacks mutual TLS."),
        new(
            "Wine cannot give out or export the private key of a certificate.",
            "PlatformNotSupportedException", "Wine lacks the keys of certificates."),
        new("Wine cannot attach a key in memory to a certificate.", "CryptographicException", "CertificateHelpers.CopyWithEphemeralKey("),
        new(
            "Wine has no AES-GCM with keys of 24 bytes.",
            "CryptographicException : Unknown error (0xc10000bb)", "at System.Security.Cryptography.AeadCommon."),
        new("Wine has no Unix sockets.", "PlatformNotSupportedException", "at System.Net.Sockets.UnixDomainSocketEndPoint..ctor("),
    ];

    /// <summary>Returns the gap that has ended a test, or <see langword="null"/> if any of its failures has another cause.</summary>
    /// <param name="failures">The message and the stack trace of each failure.</param>
    public static WineGap? Behind(params string[] failures)
    {
        WineGap?[] gaps = Array.ConvertAll(failures, failure => Array.Find(All, gap => gap.Explains(failure)));
        return gaps.Contains(null) ? null : gaps.FirstOrDefault();
    }

    private bool Explains(string failure) => Signs.All(sign => failure.Contains(sign, StringComparison.Ordinal));
}
