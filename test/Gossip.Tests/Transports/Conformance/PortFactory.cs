using System.Net;
using Gossip.TransportConformance;
using Gossip.Transports;

namespace Gossip.Tests.Transports.Conformance;

/// <summary>Transports on ports of this machine, at the addresses that a derived factory names.</summary>
public abstract class PortFactory : TransportFactory
{
    /// <summary>
    /// Whether transports get ports that the system does not hand out by itself. A check that uses the address of a disposed transport
    /// needs them, because any other process may get a port of the system in the meantime.
    /// </summary>
    public bool KeepsPorts { get; set; }

    protected abstract IReadOnlyList<IPEndPoint> BindEndPoints { get; }

    public override ITransport Create()
    {
        int port = KeepsPorts ? FreePort.Next().Port : 0;
        return TryCreateAt([.. BindEndPoints.Select(endPoint => new IPEndPoint(endPoint.Address, port))])!;
    }
}
