using System.Net;
using System.Threading.Channels;
using Gossip.Joining;
using Gossip.Simulation;
using Gossip.Transports;

namespace Gossip.SimulationTests.Clusters;

/// <summary>
/// A machine with any number of addresses, whose nodes listen on all of them. Its own address is 10.1.0.N, and only addresses of that
/// network lead to other machines. The simulated network knows its nodes at the own address, so destinations are translated to that.
/// </summary>
internal sealed class SimulatedMachine : IMachine
{
    public const int FirstPort = 7946;

    private static readonly IPNetwork s_shared = IPNetwork.Parse("10.1.0.0/24");

    private readonly List<SimulatedMachine> _all;
    private readonly List<MachineAddress> _addresses = [new(IPAddress.Loopback, "lo", HasGateway: false)];
    private int _nextPort = FirstPort;

    /// <summary>Adds a machine without a network to a list.</summary>
    public SimulatedMachine(List<SimulatedMachine> all)
    {
        _all = all;
        all.Add(this);
        Own = IPAddress.Parse($"10.1.0.{all.Count}");
    }

    public IPAddress Own { get; }

    /// <summary>How often a node has listed the addresses.</summary>
    public int Listings { get; private set; }

    /// <summary>The address at which a firewall drops the datagrams of other machines, or <see cref="IPAddress.Any"/> for all.</summary>
    public IPAddress? DropsDatagramsAt { get; set; }

    /// <summary>The address of a NAT that forwards to this machine.</summary>
    public IPAddress? Outer { get; set; }

    /// <summary>Whether that NAT also forwards what this machine sends to it (hairpinning).</summary>
    public bool ReachesOwnOuterAddress { get; set; }

    /// <summary>The route to other machines prefers the newest address.</summary>
    private IPAddress? Source => _addresses.Select(own => own.Address).LastOrDefault(s_shared.Contains);

    public SimulatedMachine Connect() => Add(Own, "eth0");

    public SimulatedMachine Add(IPAddress address, string name)
    {
        _addresses.Add(new MachineAddress(address, name, HasGateway: s_shared.Contains(address)));
        return this;
    }

    /// <summary>Starts a node at the next port.</summary>
    public VirtualNode Start(
        VirtualCluster cluster, GossipOptions? like = null, string? name = null, ResolveSeed? resolve = null) => cluster.AddNode(
        name,
        options => options with
        {
            Transport = new AnyAddressTransport(options.Transport!, this),
            Machine = this,
            Seeds = like?.Seeds ?? [],
            SeedProvider = like?.SeedProvider,
            AllowedNetworks = like?.AllowedNetworks ?? options.AllowedNetworks,
            AdvertiseEndPoint = like?.AdvertiseEndPoint,
            ResolveSeed = resolve ?? options.ResolveSeed,
        },
        new IPEndPoint(Own, _nextPort++));

    public IReadOnlyList<MachineAddress> ListAddresses()
    {
        Listings++;
        return [.. _addresses];
    }

    public bool Has(IPAddress address) => _addresses.Exists(own => own.Address.Equals(address));

    public IPAddress? SourceTowards(IPEndPoint other) => Has(other.Address) ? other.Address : Source;

    private SimulatedMachine? Find(IPAddress address)
    {
        if (Has(address) || address.Equals(Own))
        {
            return this;
        }

        if (address.Equals(Outer))
        {
            return ReachesOwnOuterAddress ? this : null;
        }

        bool hasRoute = Source is not null && s_shared.Contains(address);
        return hasRoute ? _all.Find(machine => machine.Has(address) || address.Equals(machine.Outer)) : null;
    }

    private bool Drops(IPAddress address) => IPAddress.Any.Equals(DropsDatagramsAt) || address.Equals(DropsDatagramsAt);

    private NodeAddress Translate(NodeAddress address) => address with { EndPoint = new IPEndPoint(Own, address.EndPoint.Port) };

    private sealed class AnyAddressTransport(ITransport inner, SimulatedMachine machine) : ITransport
    {
        public IReadOnlyList<IPEndPoint> LocalEndPoints => [.. inner.LocalEndPoints.Select(own => new IPEndPoint(IPAddress.Any, own.Port))];

        public ChannelReader<Packet> Packets => inner.Packets;

        public ChannelReader<StreamConnection> Connections => inner.Connections;

        public ValueTask StartAsync(CancellationToken cancellationToken) => inner.StartAsync(cancellationToken);

        public bool TrySendPacket(ReadOnlySpan<byte> payload, in NodeAddress destination)
        {
            IPAddress address = destination.EndPoint.Address;
            bool isLost = machine.Find(address) is not { } target || (target != machine && target.Drops(address));
            return isLost || inner.TrySendPacket(payload, machine.Find(address)!.Translate(destination));
        }

        public ValueTask<Stream> ConnectAsync(NodeAddress destination, CancellationToken cancellationToken) =>
            machine.Find(destination.EndPoint.Address) is { } target
                ? inner.ConnectAsync(target.Translate(destination), cancellationToken)
                : throw new TransportException($"Cannot connect to {destination}: the network is unreachable.");

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
