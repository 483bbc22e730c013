using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Gossip.Transports;

/// <summary>Asks the operating system about this machine.</summary>
internal sealed class SystemMachine : IMachine
{
    private SystemMachine()
    {
    }

    public static SystemMachine Instance { get; } = new();

    /// <inheritdoc />
    public IReadOnlyList<MachineAddress> ListAddresses() =>
    [
        .. from network in NetworkInterface.GetAllNetworkInterfaces()
           where network.OperationalStatus == OperationalStatus.Up
           let properties = network.GetIPProperties()
           from unicast in properties.UnicastAddresses
           select new MachineAddress(unicast.Address, network.Name, HasGateway: properties.GatewayAddresses.Count > 0),
    ];

    /// <inheritdoc />
    public bool Has(IPAddress address)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Bind(new IPEndPoint(address, 0));
            return true;
        }
        catch (SocketException exception)
        {
            return exception.SocketErrorCode != SocketError.AddressNotAvailable;
        }
    }

    /// <inheritdoc />
    public IPAddress? SourceTowards(IPEndPoint other)
    {
        try
        {
            using var socket = new Socket(other.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Connect(other);
            return ((IPEndPoint)socket.LocalEndPoint!).Address;
        }
        catch (SocketException)
        {
            return null;
        }
    }
}
