using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Gossip.Hosting.Registry;

/// <summary>
/// Makes a node reachable on a machine that has only IPv6. A seed would tell it which address to use, but the first instance in a
/// registry has none. It listens on one more address, and not on all: another interface may be public.
/// </summary>
internal static class Ipv6Machine
{
    private static readonly IPNetwork LinkLocalIpv4 = IPNetwork.Parse("169.254.0.0/16");

    /// <summary>Puts an IPv6 address first, which the node then advertises, if it would otherwise advertise loopback.</summary>
    /// <param name="options">The node's options.</param>
    /// <param name="listAddresses">Lists the addresses of the machine.</param>
    public static void Listen(GossipOptions options, Func<IEnumerable<IPAddress>> listAddresses)
    {
        if (options is not { Transport: null, AdvertiseEndPoint: null, Seeds.Count: 0, BindEndPoints: [{ } bound] }
            || !IPAddress.Any.Equals(bound.Address) || options.AddressFamilyPreference == AddressFamilyPreference.IPv4Only)
        {
            return;
        }

        IPAddress[] addresses = [.. listAddresses().Where(IsReachable).OrderBy(address => !address.IsIPv6UniqueLocal)];
        if (addresses is [var first, ..] && addresses.All(address => address.AddressFamily == AddressFamily.InterNetworkV6))
        {
            options.BindEndPoints = [new IPEndPoint(first, bound.Port), bound];
        }
    }

    /// <summary>Lists the addresses on which a node can listen now. Interfaces with a gateway come first.</summary>
    public static IEnumerable<IPAddress> ListAddresses()
    {
        try
        {
            return
            [
                .. from network in NetworkInterface.GetAllNetworkInterfaces()
                   where network.OperationalStatus == OperationalStatus.Up
                   let properties = network.GetIPProperties()
                   orderby properties.GatewayAddresses.Count == 0
                   from unicast in properties.UnicastAddresses
                   where CanBind(unicast.Address)
                   select unicast.Address,
            ];
        }
        catch (NetworkInformationException)
        {
            return []; // the node makes the same call when it starts, and reports the failure
        }
    }

    private static bool IsReachable(IPAddress address) =>
        !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal && !LinkLocalIpv4.Contains(address);

    /// <summary>A new IPv6 address is listed while the system still checks that no other machine has it.</summary>
    private static bool CanBind(IPAddress address)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Bind(new IPEndPoint(address, 0));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
