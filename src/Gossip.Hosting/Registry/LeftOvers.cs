using System.Net.NetworkInformation;

namespace Gossip.Hosting.Registry;

/// <summary>
/// Recognises entries that a killed process of this machine left behind, so that a restart does not wait for them. For other machines this cannot be
/// known: a firewall also refuses or ignores connections.
/// </summary>
internal static class LeftOvers
{
    /// <summary>Returns whether an entry has this machine and IP address, and no other process listens on its port.</summary>
    public static bool Contains(RegistryEntry entry, RegistryEntry own)
    {
        if (entry.Machine != own.Machine || !entry.EndPoint.Address.Equals(own.EndPoint.Address))
        {
            return false;
        }

        // If this node's own port is not in the list, advertised ports are not those of this machine's sockets, and the list proves nothing.
        return entry.EndPoint.Port == own.EndPoint.Port
            || (ListeningPorts() is var ports && ports.Contains(own.EndPoint.Port) && !ports.Contains(entry.EndPoint.Port));
    }

    /// <summary>Asks the system, because Windows takes seconds to refuse a connection.</summary>
    private static int[] ListeningPorts()
    {
        try
        {
            return Array.ConvertAll(IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners(), listener => listener.Port);
        }
        catch (Exception exception) when (exception is NetworkInformationException or PlatformNotSupportedException or IOException or UnauthorizedAccessException)
        {
            return []; // a sandbox hides the list; the entry then ages like any other
        }
    }
}
