using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Gossip.Transports;

/// <summary>Chooses the endpoint that a node advertises to the other nodes.</summary>
internal static class AdvertiseAddress
{
    private static readonly IPNetwork[] PrivateNetworks = [IPNetwork.Parse("10.0.0.0/8"), IPNetwork.Parse("172.16.0.0/12"), IPNetwork.Parse("192.168.0.0/16")];

    /// <summary>Link-local addresses, which mean nothing to other machines without the name of their own interface, and multicast.</summary>
    private static readonly IPNetwork[] UnreachableNetworks = [IPNetwork.Parse("169.254.0.0/16"), IPNetwork.Parse("224.0.0.0/3")];

    /// <summary>
    /// Returns the requested endpoint, or else the first bound one. An any address is replaced by one of this machine's addresses, and port
    /// 0 by the bound port. The first of the machine's addresses is preferred; by default they are those of its interfaces.
    /// </summary>
    public static IPEndPoint Choose(
        IPEndPoint? advertise,
        IReadOnlyList<IPEndPoint> bound,
        AddressFamilyPreference preference,
        Func<IEnumerable<IPAddress>>? machineAddresses = null)
    {
        IPEndPoint[] own = [.. bound.Select(NetworkAddresses.Canonical)];
        IPAddress wanted = NetworkAddresses.Canonical((advertise ?? own.MinBy(endPoint => preference.Rank(endPoint.Address))!).Address);
        IPAddress address = IsAny(wanted)
            ? Reachable(wanted.AddressFamily, preference, (machineAddresses ?? MachineAddresses)().Select(NetworkAddresses.Canonical))
            : wanted;
        int port = advertise is { Port: not 0 } ? advertise.Port : BoundPort(address, own);
        return new IPEndPoint(address, port);
    }

    /// <summary>
    /// Returns whether a node advertises loopback only because it listens on IPv4 and this machine has nothing but IPv6 addresses that others
    /// reach.
    /// </summary>
    public static bool MissesIpv6(IPEndPoint chosen, IReadOnlyList<IPEndPoint> bound, Func<IEnumerable<IPAddress>>? machineAddresses = null) =>
        IPAddress.IsLoopback(chosen.Address) && bound.All(endPoint => endPoint.Address.Equals(IPAddress.Any))
        && (machineAddresses ?? MachineAddresses)().Any(address => address.AddressFamily == AddressFamily.InterNetworkV6 && IsReachableFromElsewhere(address));

    /// <summary>
    /// Returns the endpoint that a running node has to advertise now. A requested address stays. An address that the node chose itself is
    /// replaced if this machine has lost it, or if others suspect the node. The new one is the address from which most of the other nodes
    /// are reached. Without a network there is none, and the old address stays.
    /// </summary>
    public static IPEndPoint Renew(
        IPEndPoint before,
        IPEndPoint? advertise,
        IReadOnlyList<IPEndPoint> bound,
        AddressFamilyPreference preference,
        IReadOnlyList<IPEndPoint> others,
        bool isDoubted = false)
    {
        IPEndPoint present = Choose(
            advertise, bound, preference, () => !isDoubted && IsOurs(before.Address) ? [before.Address] : SourceTowards(others, before.Address));
        return IPAddress.IsLoopback(present.Address) ? before : present;
    }

    /// <summary>
    /// Returns the endpoint to advertise once a connection with another node is known to have a local address. Only an address that stands for any
    /// address is replaced, and only by one that this node listens on, that others can reach, and whose family is no less preferred.
    /// </summary>
    public static IPEndPoint Adopt(IPEndPoint before, IPAddress local, IReadOnlyList<IPEndPoint> bound, AddressFamilyPreference preference)
    {
        IPEndPoint[] own = [.. bound.Select(NetworkAddresses.Canonical)];
        IPAddress address = NetworkAddresses.Canonical(local);
        bool isGuess = !own.Any(endPoint => endPoint.Address.Equals(before.Address));
        bool listens = own.Any(endPoint => endPoint.Address.Equals(address) || endPoint.Address.Equals(IPAddress.IPv6Any)
            || (endPoint.Address.Equals(IPAddress.Any) && address.AddressFamily == AddressFamily.InterNetwork));
        bool isWanted = IPAddress.IsLoopback(before.Address) || preference.Rank(address) <= preference.Rank(before.Address);
        return isGuess && listens && isWanted && IsReachableFromElsewhere(address) ? new IPEndPoint(address, BoundPort(address, own)) : before;
    }

    /// <summary>Returns the address from which this machine reaches some endpoints, if other machines can reach it there. Sends nothing.</summary>
    public static IPAddress? Towards(IEnumerable<IPEndPoint> others) => others.SelectMany(SourceTowards).FirstOrDefault(IsReachableFromElsewhere);

    private static int BoundPort(IPAddress address, IPEndPoint[] bound)
    {
        IPEndPoint endPoint = bound.FirstOrDefault(endPoint => endPoint.Address.Equals(address))
            ?? bound.FirstOrDefault(endPoint => IsAny(endPoint.Address) && endPoint.AddressFamily == address.AddressFamily)
            ?? bound.FirstOrDefault(endPoint => endPoint.AddressFamily == address.AddressFamily)
            ?? bound[0];
        return endPoint.Port;
    }

    /// <summary>
    /// Returns an address of the preferred family, and of these a private IPv4 address if there is one; loopback if there is no other. IPv6
    /// any serves both families.
    /// </summary>
    private static IPAddress Reachable(AddressFamily family, AddressFamilyPreference preference, IEnumerable<IPAddress> machineAddresses)
    {
        List<IPAddress> candidates = machineAddresses
            .Where(address => family == AddressFamily.InterNetworkV6 || address.AddressFamily == AddressFamily.InterNetwork)
            .Where(IsReachableFromElsewhere)
            .OrderBy(address => preference.Rank(address))
            .ThenBy(address => !IsIn(PrivateNetworks, address))
            .ToList();
        return candidates.FirstOrDefault()
            ?? (family == AddressFamily.InterNetworkV6 ? IPAddress.IPv6Loopback : IPAddress.Loopback);
    }

    /// <summary>
    /// Returns whether other nodes can reach this machine at an address. Binding to it costs less than listing all addresses.
    /// </summary>
    private static bool IsOurs(IPAddress address)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Bind(new IPEndPoint(address, 0));
            return !IPAddress.IsLoopback(address);
        }
        catch (SocketException exception)
        {
            return exception.SocketErrorCode != SocketError.AddressNotAvailable;
        }
    }

    /// <summary>Returns the address that packets to most of the other nodes leave from. The old address wins a tie.</summary>
    private static IEnumerable<IPAddress> SourceTowards(IReadOnlyList<IPEndPoint> others, IPAddress before) => others
        .SelectMany(SourceTowards)
        .GroupBy(address => address)
        .OrderByDescending(group => group.Count())
        .ThenByDescending(group => group.Key.Equals(before))
        .Take(1)
        .Select(group => group.Key);

    /// <summary>Returns the address that packets to another node leave from, if there is a route. Sends nothing.</summary>
    private static IPAddress[] SourceTowards(IPEndPoint other)
    {
        try
        {
            using var socket = new Socket(other.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(other);
            return [((IPEndPoint)socket.LocalEndPoint!).Address];
        }
        catch (SocketException)
        {
            return [];
        }
    }

    private static bool IsAny(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);

    private static bool IsReachableFromElsewhere(IPAddress address) =>
        !IPAddress.IsLoopback(address) && !IsAny(address) && !address.IsIPv6LinkLocal && !address.IsIPv6Multicast && !IsIn(UnreachableNetworks, address);

    private static bool IsIn(IPNetwork[] networks, IPAddress address) => networks.Any(network => network.Contains(address));

    /// <summary>
    /// Returns the unicast addresses of all interfaces that are up. Interfaces with a gateway come first, before the bridges of containers.
    /// </summary>
    private static IEnumerable<IPAddress> MachineAddresses() =>
        from network in NetworkInterface.GetAllNetworkInterfaces()
        where network.OperationalStatus == OperationalStatus.Up
        let properties = network.GetIPProperties()
        orderby properties.GatewayAddresses.Count == 0
        from unicast in properties.UnicastAddresses
        select unicast.Address;
}
