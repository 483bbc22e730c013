using System.Runtime.InteropServices;
using System.Runtime.Versioning;

namespace Gossip.TestSupport;

/// <summary>
/// Ends a test at a gap of Wine that would otherwise show as a timeout or a crash. test/on-wine reports such a test as not run. On every
/// real system, the test goes on.
/// </summary>
internal static class UnderWine
{
    [SupportedOSPlatformGuard("windows")]
    public static bool IsRunning { get; } =
        OperatingSystem.IsWindows() && NativeLibrary.TryGetExport(NativeLibrary.Load("ntdll.dll"), "wine_get_version", out _);

    /// <summary>Call this before a node with the TLS transport dials, or needs the certificate of a peer that has dialled.</summary>
    public static void RequireMutualTls() => Require("mutual TLS");

    /// <summary>Call this before getting the private key of a certificate, or exporting it.</summary>
    public static void RequireKeysOfCertificates() => Require("the keys of certificates");

    private static void Require(string feature)
    {
        if (IsRunning)
        {
            throw new PlatformNotSupportedException($"Wine lacks {feature}.");
        }
    }
}
