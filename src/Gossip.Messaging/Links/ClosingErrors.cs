using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Gossip.Messaging.Links;

/// <summary>
/// The errors of a socket that prove that the peer's machine has closed it, for each system. Any other is this machine's own abort.
/// </summary>
internal static class ClosingErrors
{
    /// <summary>The system of this process, as far as the table tells them apart.</summary>
    public static OSPlatform OwnSystem =>
        OperatingSystem.IsLinux() ? OSPlatform.Linux : OperatingSystem.IsMacOS() ? OSPlatform.OSX : OSPlatform.Windows;

    /// <summary>Windows also reports a reset if its own interface is disabled. Of other systems, nothing is known.</summary>
    public static bool DoubtsResets(OSPlatform system) => system != OSPlatform.Linux && system != OSPlatform.OSX;

    /// <summary>Returns where a link has ended that this process has not ended.</summary>
    /// <param name="system">This machine's system.</param>
    /// <param name="error">The error; <see langword="null"/> for the end of the stream.</param>
    /// <param name="doesPeerDoubtResets">
    /// Whether the peer concludes nothing from a reset either. Otherwise, it may take this instance for ended.
    /// </param>
    public static LinkEnd Judge(OSPlatform system, SocketError? error, bool doesPeerDoubtResets) => error switch
    {
        null => LinkEnd.There,
        SocketError.ConnectionReset when !DoubtsResets(system) => LinkEnd.There,
        SocketError.ConnectionReset when doesPeerDoubtResets => LinkEnd.Unknown,

        // EPIPE. macOS also reports that for a socket which it has made defunct itself.
        SocketError.Shutdown when system == OSPlatform.Linux => LinkEnd.There,
        _ => LinkEnd.Here,
    };
}
