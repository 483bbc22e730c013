using Gossip.Links;
using Gossip.Simulation;

namespace Gossip.Messaging.Tests;

/// <summary>A cluster in virtual time in which each node has a messenger.</summary>
internal sealed class MessengerFixture : IDisposable
{
    private readonly MessengerOptions? _options;

    public MessengerFixture(
        int nodes,
        int seed = 1,
        GossipOptions? options = null,
        MessengerOptions? messengers = null,
        Func<GossipOptions, GossipOptions>? configure = null,
        bool startsInTurn = false)
    {
        _options = messengers;
        Cluster = new VirtualCluster(seed, options);
        for (int i = 0; i < nodes; i++)
        {
            Cluster.AddNode(configure: configure);
        }

        Cluster.JoinAll();
        Assert.That(Cluster.RunUntil(Cluster.AllAgree, TimeSpan.FromSeconds(30)), $"seed {seed}");
        foreach (VirtualNode node in Cluster.Nodes)
        {
            Messengers.Add(StartMessenger(node));
            if (startsInTurn)
            {
                Advance(0.001);
            }
        }

        Link();
    }

    public VirtualCluster Cluster { get; }

    public List<Messenger> Messengers { get; } = [];

    public Messenger this[int node] => Messengers[node];

    public Messenger StartMessenger(VirtualNode node) => Cluster.Run(() => Task.FromResult(Messenger.Start(node.Cluster, _options)));

    /// <summary>Adds a node with a messenger, which joins through another.</summary>
    public void Add(int seed, Func<GossipOptions, GossipOptions>? configure = null)
    {
        VirtualNode node = Cluster.AddNode(configure: configure);
        Cluster.Run(() => node.JoinAsync(Cluster.Nodes[seed]));
        Messengers.Add(StartMessenger(node));
    }

    /// <summary>Adds a node with a messenger, as a host does: the node joins through its seed in the background.</summary>
    public Messenger Start(VirtualNode? seed = null, MessengerOptions? options = null)
    {
        VirtualNode node = Cluster.AddNode(configure: own => own with { Seeds = seed is null ? [] : [$"{seed.EndPoint}"] });
        Messengers.Add(Cluster.Run(() => Task.FromResult(Messenger.Start(node.Cluster, options ?? _options))));
        return Messengers[^1];
    }

    /// <summary>Ends a node in order.</summary>
    public void Stop(int node)
    {
        Cluster.Run(async () => await Messengers[node].DisposeAsync());
        Cluster.Nodes[node].Leave();
    }

    public IDisposable CutOff(int node) => Cluster.Network.Divide([Cluster.Nodes[node].Transport]);

    /// <summary>Waits until each messenger is linked with all others.</summary>
    public void Link() =>
        Assert.That(Cluster.RunUntil(() => Messengers.TrueForAll(messenger => messenger.LinkCount == Messengers.Count - 1), TimeSpan.FromSeconds(60)), "no links");

    /// <summary>Subscribes, and collects what arrives while the time advances.</summary>
    public List<Received<T>> Collect<T>(int node, params string[] topics) => Collect<T>(node, MessageScope.Cluster, topics);

    public List<Received<T>> Collect<T>(int node, MessageScope scope, params string[] topics)
    {
        List<Received<T>> received = [];
        Subscription<T> subscription = Messengers[node].Subscribe<T>(scope);
        Cluster.Run(async () =>
        {
            foreach (string topic in topics)
            {
                await subscription.AddAsync(topic);
            }
        });
        _ = Cluster.Simulator.Start(async () =>
        {
            await foreach (Received<T> message in subscription.ReadAsync())
            {
                received.Add(message);
            }
        });
        return received;
    }

    public void Publish<T>(int node, string topic, params T[] messages) => Cluster.Run(async () =>
    {
        foreach (T message in messages)
        {
            await Messengers[node].PublishAsync(topic, message);
        }
    });

    public Link? LinkBetween(int node, int other) => Cluster.Nodes[node].Cluster.Links.Find(Cluster.Nodes[other].Cluster.LocalMember.Address);

    public void Advance(double seconds) => Cluster.Advance(TimeSpan.FromSeconds(seconds));

    public void Dispose() => Cluster.Dispose();
}
