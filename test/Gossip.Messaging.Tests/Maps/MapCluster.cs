using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.Maps;

/// <summary>Members with one map, in virtual time. A message takes a millisecond.</summary>
internal sealed class MapCluster : IDisposable
{
    public static readonly TimeSpan RoundTrip = TimeSpan.FromMilliseconds(2);

    private readonly ReplicatedMapOptions _options;
    private readonly List<ReplicatedMap<string>> _maps = [];

    /// <summary>Starts the given number of members, one after another, so the first is the oldest.</summary>
    public MapCluster(int members, ReplicatedMapOptions options, MessengerOptions? messengers = null)
    {
        _options = options;
        Messengers = new MessengerFixture(members, messengers: messengers, configure: node => node with { LoggerFactory = Logs.Create(node.NodeName) }, startsInTurn: true);
        Cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(RoundTrip / 2) };
        _maps.AddRange(Messengers.Messengers.Select(messenger => messenger.Map<string>("map", options)));
        Advance(1);
    }

    public MessengerFixture Messengers { get; }

    public NodeLogs Logs { get; } = new();

    public VirtualCluster Cluster => Messengers.Cluster;

    public IReadOnlyList<ReplicatedMap<string>> All => _maps;

    public ReplicatedMap<string> this[int member] => _maps[member];

    /// <summary>Starts another member, and waits until it is ready.</summary>
    public ReplicatedMap<string> Add(int seed = 0, Action<VirtualNode>? prepare = null, ReplicatedMapOptions? options = null)
    {
        Messenger messenger = Start(seed, prepare, options);
        Cluster.Run(() => messenger.WaitUntilReadyAsync());
        return _maps[^1];
    }

    /// <summary>Starts another member.</summary>
    public Messenger Start(int seed = 0, Action<VirtualNode>? prepare = null, ReplicatedMapOptions? map = null)
    {
        VirtualNode node = Cluster.AddNode(configure: options => options with { Seeds = [$"{Cluster.Nodes[seed].EndPoint}"], LoggerFactory = Logs.Create(options.NodeName) });
        prepare?.Invoke(node);
        Messenger messenger = Messengers.StartMessenger(node);
        Messengers.Messengers.Add(messenger);
        _maps.Add(messenger.Map<string>("map", map ?? _options));
        return messenger;
    }

    /// <returns>How long the write has taken.</returns>
    public TimeSpan Set(int member, string key, string value, MapExpiry expiry = default)
    {
        TimeSpan start = Cluster.Elapsed;
        Cluster.Run(async () => await _maps[member].SetExpiringAsync(key, value, expiry));
        return Cluster.Elapsed - start;
    }

    /// <summary>Writes entries concurrently.</summary>
    public void SetMany(int member, string prefix, int count, int length, MapExpiry expiry = default) => Cluster.Run(() =>
        Task.WhenAll(Enumerable.Range(0, count).Select(async i => await _maps[member].SetExpiringAsync($"{prefix}{i}", new string('x', length), expiry))));

    public string? Read(int member, string key) => Cluster.Run(async () => await _maps[member].ReadAsync(key)).Value;

    public bool Remove(int member, string key) => Cluster.Run(async () => await _maps[member].RemoveAsync(key));

    /// <summary>Lets virtual time pass, and returns how many bytes the members have sent each other over streams meanwhile.</summary>
    public long Advance(double seconds)
    {
        long before = Cluster.Network.Statistics.StreamBytesSent;
        Messengers.Advance(seconds);
        return Cluster.Network.Statistics.StreamBytesSent - before;
    }

    /// <summary>Ends a network partition, and waits until the members are linked again and have compared their copies.</summary>
    public void Heal(IDisposable partition)
    {
        partition.Dispose();
        Messengers.Link();
        Advance(10);
    }

    public void Dispose() => Messengers.Dispose();
}
