using System.Net;
using Gossip.Simulation.Network;
using Gossip.Transports;
using Gossip.Transports.Tls;

namespace Gossip.Tests.UserMessages.Direct;

public enum TransportKind
{
    Sockets,
    Tls,
    OnlyTheContract,
    SharedPort,
}

/// <summary>Nodes in real time, on one kind of transport.</summary>
internal sealed class DeliverySite(TransportKind kind) : IAsyncDisposable
{
    private readonly List<Cluster> _nodes = [];
    private readonly List<SharedPort> _ports = [];
    private readonly InMemoryNetwork _network = new();
    private readonly Lazy<TestAuthority> _authority = new(() => new TestAuthority());

    /// <summary>Its port stays free after the node has ended, for another node of the same test.</summary>
    public Task<Cluster> StartAsync(GossipOptions options) => StartAsync(options, FreePort.Next());

    /// <summary>Starts a node whose process the test can end.</summary>
    public async Task<(Cluster Node, KillableTransport Transport)> StartKillableAsync(GossipOptions options)
    {
        GossipOptions placed = await PlaceAsync(options, FreePort.Next());
        var transport = new KillableTransport(placed.Transport ?? new SocketTransport(new() { BindEndPoints = placed.BindEndPoints }));
        return (await AddAsync(placed with { Transport = transport, BindEndPoints = options.BindEndPoints }), transport);
    }

    /// <summary>Starts a node at the address of one that has shut down.</summary>
    public Task<Cluster> ReplaceAsync(Cluster ended, GossipOptions options) => StartAsync(options, ended.LocalMember.EndPoint);

    public Task ShutdownAsync() => Task.WhenAll(_nodes.Select(node => node.ShutdownAsync()));

    public async ValueTask DisposeAsync()
    {
        await ShutdownAsync();
        foreach (SharedPort port in _ports)
        {
            await port.DisposeAsync();
        }

        if (_authority.IsValueCreated)
        {
            _authority.Value.Dispose();
        }
    }

    private async Task<Cluster> StartAsync(GossipOptions options, IPEndPoint endPoint) =>
        await AddAsync(await PlaceAsync(options, endPoint));

    private async Task<Cluster> AddAsync(GossipOptions options)
    {
        Cluster node = await Cluster.StartAsync(options);
        _nodes.Add(node);
        return node;
    }

    private async Task<GossipOptions> PlaceAsync(GossipOptions options, IPEndPoint endPoint) => kind switch
    {
        TransportKind.Sockets => options with { BindEndPoints = [endPoint] },
        TransportKind.Tls => options with { Transport = Tls(options.NodeName, endPoint) },
        TransportKind.OnlyTheContract => options with { Transport = new ContractTransport(_network.CreateTransport(endPoint)) },
        _ => options with { Transport = await ShareAsync(endPoint), Label = "shop", SkipInboundLabelCheck = true },
    };

    private TlsTransport Tls(string name, IPEndPoint endPoint)
    {
        UnderWine.RequireMutualTls();
        return new(Unhurried.Tls(_authority.Value.Options(name)) with { BindEndPoints = [endPoint] });
    }

    private async Task<ITransport> ShareAsync(IPEndPoint endPoint)
    {
        if (_ports.Find(port => port.EndPoint.Equals(endPoint)) is not { } shared)
        {
            shared = new SharedPort(endPoint);
            _ports.Add(shared);
            await shared.StartAsync();
        }

        return shared.NewTransport();
    }
}
