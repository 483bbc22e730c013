using System.Net;
using System.Threading.Channels;
using Gossip.Joining;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using Gossip.Transports;

namespace Gossip.SimulationTests.Joining;

/// <summary>The ways in which a node can be told of a seed.</summary>
public enum SeedWay
{
    AddressInSeeds,
    AddressInJoin,
    NameInSeeds,
    NameInJoin,
    ServiceInSeeds,
    ServiceInJoin,
    Provider,
    WatchedProvider,
    RememberedPeers,
}

/// <summary>What happens to a seed.</summary>
public enum SeedEvent
{
    Restarts,
    LeavesAndRuns,
    Moves,
    ShortPartition,
    LongPartition,
}

/// <summary>What a <see cref="SeedEvent"/> has led to.</summary>
/// <param name="Time">From the end of the event until the members of the cluster list each other.</param>
/// <param name="Exchanges">The exchanges of state from the event until five minutes after its end.</param>
/// <param name="HasMerged">Whether the cluster has merged with another one.</param>
internal sealed record SeedCell(TimeSpan Time, int Exchanges, bool HasMerged);

/// <summary>
/// A cluster of four. The first node has no seeds, and the others have found it in one way. The DNS name and the service address lead to
/// all four once they have joined. Periodic push/pulls are so rare that they do not count.
/// </summary>
internal sealed class SeedWorld : IDisposable
{
    private const string HostName = "shop.example.com";

    private static readonly IPEndPoint s_service = IPEndPoint.Parse("10.96.0.1:7946");

    private readonly VirtualCluster _cluster;
    private readonly SeedWay _way;
    private readonly string _label;
    private readonly CountedState _state = new();
    private readonly Seeds _provider;
    private readonly List<IPEndPoint> _pool = [];
    private readonly List<VirtualNode> _others = [];
    private VirtualNode _first;
    private int _connections;

    public SeedWorld(SeedWay way, string label, int seed)
    {
        _way = way;
        _label = label;
        _cluster = new VirtualCluster(seed, GossipOptions.Lan() with
        {
            Label = label,
            StateExchange = _state,
            PushPullInterval = TimeSpan.FromDays(20),
            ResolveSeed = ResolveAsync,
        });
        MemoryPeerStore? peers = way == SeedWay.RememberedPeers ? new MemoryPeerStore(Time) : null;
        _first = _cluster.AddNode("shop-0", options => options with { PeerStore = peers });
        _provider = new Seeds(Time, $"{_first.EndPoint}") { IsWatched = way == SeedWay.WatchedProvider };
        _pool.Add(_first.EndPoint);
        for (int i = 1; i < 4; i++)
        {
            _others.Add(Join($"shop-{i}"));
        }

        Assert.That(_cluster.RunUntil(_cluster.AllAgree, 10.Seconds()));
        _pool.AddRange(_others.Select(node => node.EndPoint));
        _cluster.Advance(1.Minutes());
    }

    private TimeProvider Time => _cluster.Simulator.Time;

    private string SeedText => _way switch
    {
        SeedWay.NameInSeeds or SeedWay.NameInJoin => HostName,
        SeedWay.ServiceInSeeds or SeedWay.ServiceInJoin => $"{s_service}",
        _ => $"{_first.EndPoint}",
    };

    public SeedCell Run(SeedEvent happening)
    {
        int merges = _state.Merges;
        VirtualNode[] members = Cause(happening);
        TimeSpan ended = _cluster.Elapsed;
        Assert.That(_cluster.RunUntil(() => members.All(node => members.All(node.Sees)), 5.Minutes()), "the cluster is one");
        TimeSpan time = _cluster.Elapsed - ended;
        _cluster.Advance(5.Minutes() - time);
        bool hasMerged = _others.Any(node => node.Cluster.TryGetMember("billing-0", out _));
        return new SeedCell(time, (_state.Merges - merges) / 2, hasMerged);
    }

    public void Dispose() => _cluster.Dispose();

    private VirtualNode Join(string name)
    {
        var peers = new MemoryPeerStore(Time) { Saved = [new RememberedPeer(_first.Name, _first.EndPoint, Time.GetUtcNow())] };
        VirtualNode node = _cluster.AddNode(name, options => options with
        {
            Transport = new ServiceTransport(options.Transport!, Route),
            Seeds = _way is SeedWay.AddressInSeeds or SeedWay.NameInSeeds or SeedWay.ServiceInSeeds ? [SeedText] : [],
            SeedProvider = _way is SeedWay.Provider or SeedWay.WatchedProvider ? _provider : null,
            PeerStore = _way is SeedWay.RememberedPeers ? peers : null,
        });
        if (_way is SeedWay.AddressInJoin or SeedWay.NameInJoin or SeedWay.ServiceInJoin)
        {
            _cluster.Run(() => node.Cluster.JoinAsync([SeedText]));
        }

        return node;
    }

    /// <returns>The nodes that belong to the cluster afterwards.</returns>
    private VirtualNode[] Cause(SeedEvent happening)
    {
        switch (happening)
        {
            case SeedEvent.Restarts:
                _first.Crash(CrashKind.ProcessLost);
                _cluster.Advance(20.Seconds());
                _first = _cluster.Restart(_first);
                return [_first, .. _others];
            case SeedEvent.LeavesAndRuns:
                _cluster.Run(() => _first.Cluster.LeaveAsync());
                return [.. _others];
            case SeedEvent.Moves:
                Move();
                return [.. _others];
            default:
                using (_cluster.Network.Divide([_first.Transport, _others[0].Transport]))
                {
                    _cluster.Advance(happening == SeedEvent.ShortPartition ? 1.Minutes() : 10.Minutes());
                }

                return [_first, .. _others];
        }
    }

    /// <summary>
    /// The first node leaves, and is taken out of the name, the service and the provider. It restarts in another cluster with its name and
    /// its address. If it remembers its peers, it has a merge policy that refuses them.
    /// </summary>
    private void Move()
    {
        _first.Leave();
        _pool.Remove(_first.EndPoint);
        _provider.Now = [$"{_others[0].EndPoint}"];
        _cluster.Advance(10.Seconds());
        string label = _label.Length > 0 ? "billing" : "";
        VirtualNode billing = _cluster.AddNode("billing-0", options => options with { Label = label });
        _cluster.AddNode(
            _first.Name,
            options => _first.Configure!(options) with
            {
                Label = label,
                Seeds = [$"{billing.EndPoint}"],
                MergePolicy = _way == SeedWay.RememberedPeers ? new RefusingPolicy(_others[0].Name) : null,
            },
            _first.EndPoint);
    }

    private Task<ResolvedSeed> ResolveAsync(SeedAddress seed, CancellationToken cancellationToken)
    {
        IEnumerable<IPEndPoint> addresses = seed.Host == HostName ? _pool : [new IPEndPoint(IPAddress.Parse(seed.Host), seed.Port)];
        return Task.FromResult(new ResolvedSeed([.. addresses.Select(address => new SeedTarget(new NodeAddress("", address)))], []));
    }

    private IPEndPoint Route(IPEndPoint address) => address.Equals(s_service) ? _pool[_connections++ % _pool.Count] : address;

    private sealed class RefusingPolicy(string name) : IMergePolicy
    {
        public string? Refuse(IReadOnlyList<Member> members) => members.Any(member => member.Name == name) ? "another cluster" : null;
    }

    private sealed class CountedState : IStateExchange
    {
        public int Merges { get; private set; }

        public ValueTask<ReadOnlyMemory<byte>> GetLocalStateAsync(bool join, CancellationToken cancellationToken) => new(new byte[1]);

        public ValueTask MergeRemoteStateAsync(ReadOnlyMemory<byte> state, bool join, CancellationToken cancellationToken)
        {
            Merges++;
            return ValueTask.CompletedTask;
        }
    }

    /// <summary>Routes connections as a load balancer does.</summary>
    private sealed class ServiceTransport(ITransport inner, Func<IPEndPoint, IPEndPoint> route) : ITransport
    {
        public IReadOnlyList<IPEndPoint> LocalEndPoints => inner.LocalEndPoints;

        public ChannelReader<Packet> Packets => inner.Packets;

        public ChannelReader<StreamConnection> Connections => inner.Connections;

        public ValueTask StartAsync(CancellationToken cancellationToken) => inner.StartAsync(cancellationToken);

        public bool TrySendPacket(ReadOnlySpan<byte> payload, in NodeAddress destination) => inner.TrySendPacket(payload, destination);

        public ValueTask<Stream> ConnectAsync(NodeAddress destination, CancellationToken cancellationToken) =>
            inner.ConnectAsync(destination with { EndPoint = route(destination.EndPoint) }, cancellationToken);

        public ValueTask DisposeAsync() => inner.DisposeAsync();
    }
}
