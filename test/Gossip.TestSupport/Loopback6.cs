using System.Net;
using System.Net.Sockets;

namespace Gossip.TestSupport;

/// <summary>The loopback address of IPv6, which many containers lack.</summary>
internal static class Loopback6
{
    /// <summary>Skips the test on a machine that cannot listen there.</summary>
    public static void Require()
    {
        try
        {
            using var socket = new Socket(AddressFamily.InterNetworkV6, SocketType.Dgram, ProtocolType.Udp);
            socket.Bind(new IPEndPoint(IPAddress.IPv6Loopback, 0));
        }
        catch (SocketException exception)
        {
            Assert.Ignore($"This machine has no IPv6: {exception.Message}");
        }
    }
}
