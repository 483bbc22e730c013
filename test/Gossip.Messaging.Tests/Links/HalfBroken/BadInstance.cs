using Gossip.Messaging.Tests.Maps;
using Gossip.Simulation;

namespace Gossip.Messaging.Tests.Links.HalfBroken;

/// <summary>One process of a <see cref="BadRun"/>, with sessions, a job, shards, a topic and a request.</summary>
internal sealed class BadInstance
{
    public const int ShardCount = 12;

    public static readonly (string Name, ShardOptions Options)[] Groups =
    [
        ("orders", new()),
        ("majority", new() { NeedsMajority = true }),
        ("jobs", new() { NeedsMajority = true, IsSticky = true }),
    ];

    private readonly VirtualCluster _cluster;

    public BadInstance(VirtualCluster cluster, VirtualRegistry? registry, VirtualNode? former = null)
    {
        _cluster = cluster;
        string[] seeds = [.. cluster.RunningNodes.Select(node => $"{node.EndPoint}")];
        Entry = registry?.Add();
        Node = cluster.AddNode(
            former?.Name, options => options with { Seeds = seeds, LoggerFactory = Logs.Create(options.NodeName) }, former?.EndPoint);
        Entry?.Node = Node;
        Messenger = cluster.Run(() => Task.FromResult(Messenger.Start(Node.Cluster, new MessengerOptions { Registry = Entry })));
        Entry?.Messenger = Messenger;
        Sessions = Messenger.Map<int>("sessions", new ReplicatedMapOptions { ConfirmWrites = true });
        Messenger.Answer<int, int>((number, _, _) => ValueTask.FromResult(number));
        Start(ListenAsync);
        Array.ForEach(Groups, group => Start(() => WorkAsync(group.Name, group.Options)));
    }

    public VirtualNode Node { get; }

    public VirtualRegistry.Entry? Entry { get; }

    public NodeLogs Logs { get; } = new();

    public Messenger Messenger { get; }

    public ReplicatedMap<int> Sessions { get; }

    /// <summary>The shards that it works on.</summary>
    public HashSet<(string Group, int Shard)> Work { get; } = [];

    /// <summary>How many messages it has got from each publisher.</summary>
    public Dictionary<string, int> Heard { get; } = [];

    public bool IsAwake => Node.IsRunning && !Node.Transport.IsStalled;

    /// <summary>Starts a background task of this instance, which a simulated crash may end.</summary>
    public void Start(Func<Task> action) => _ = _cluster.Simulator.Start(async () =>
    {
        try
        {
            await action();
        }
        catch (ObjectDisposedException) when (!Node.IsRunning)
        {
            return;
        }
    });

    public override string ToString() => Node.Name;

    private async Task ListenAsync()
    {
        Subscription<int> subscription = Messenger.Subscribe<int>();
        await subscription.AddAsync("news");
        await foreach (Received<int> message in subscription.ReadAsync())
        {
            Heard[message.Publisher.Name] = Heard.GetValueOrDefault(message.Publisher.Name) + (message.Missed == 0 ? 1 : 0);
        }
    }

    private async Task WorkAsync(string group, ShardOptions options)
    {
        await foreach (ShardChange change in Messenger.Shards(group, ShardCount, options).WatchAsync())
        {
            if (change.IsMine)
            {
                Work.Add((group, change.Shard));
            }
            else
            {
                Work.Remove((group, change.Shard));
            }
        }
    }
}
