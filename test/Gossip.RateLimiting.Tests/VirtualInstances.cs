using System.Threading.RateLimiting;
using Gossip.Messaging;
using Gossip.RateLimiting.Sharing;
using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.RateLimiting.Tests;

/// <summary>Instances with rate limits, in virtual time. They start and stop in the order in which a host does it.</summary>
internal sealed class VirtualInstances : IDisposable
{
    public static readonly FixedWindowRateLimiterOptions ThirtyAnHour = new() { PermitLimit = 30, Window = TimeSpan.FromHours(1) };

    private readonly SharedRateLimitOptions _options;

    public VirtualInstances(int count, int seed = 1, SharedRateLimitOptions? options = null)
    {
        (Cluster, _options) = (new VirtualCluster(seed), options ?? new SharedRateLimitOptions());
        Cluster.Network.Conditions = new LinkConditions
        {
            Latency = LatencyDistribution.Uniform(TimeSpan.FromMilliseconds(0.1), TimeSpan.FromMilliseconds(3)),
        };
        for (int i = 0; i < count; i++)
        {
            Start();
        }
    }

    public VirtualCluster Cluster { get; }

    public RecordedLog Log { get; } = new();

    /// <summary>The instances that get requests, oldest first.</summary>
    public List<VirtualInstance> Serving { get; } = [];

    public VirtualInstance this[int instance] => Serving[instance];

    /// <summary>Adds a node that joins the cluster, and returns its options too.</summary>
    public (VirtualNode Node, GossipOptions Options) AddNode()
    {
        GossipOptions? options = null;
        string[] seeds = [.. Cluster.RunningNodes.Select(node => $"{node.EndPoint}")];
        return (Cluster.AddNode(configure: own => options = own with { Seeds = seeds }), options!);
    }

    public VirtualInstance Start(string application = "", TimeSpan clockOffset = default)
    {
        (VirtualNode node, GossipOptions options) = AddNode();
        node.JumpClock(clockOffset);
        VirtualInstance instance = Cluster.Run(async () =>
        {
            var messenger = Messenger.Start(node.Cluster, new MessengerOptions { Application = application });
            var participant = new Participant(messenger, _options, options, Log);
            await messenger.WaitUntilReadyAsync();
            return new VirtualInstance(node, messenger, participant, new SharedRateLimits(participant));
        });
        Serving.Add(instance);
        return instance;
    }

    /// <summary>Stops instances concurrently. Each serves requests for a moment after its goodbye.</summary>
    public void Stop(params VirtualInstance[] instances)
    {
        Task[] stopping = [.. instances.Select(instance => Cluster.Simulator.Start(async () =>
        {
            await instance.Node.Cluster.LeaveAsync();
            await Task.Delay(TimeSpan.FromMilliseconds(20), Cluster.Simulator.Time);
            Serving.Remove(instance);
            await Task.Delay(TimeSpan.FromMilliseconds(100), Cluster.Simulator.Time);
            await instance.Participant.RetireAsync();
            await instance.Participant.DisposeAsync();
            await instance.Messenger.DisposeAsync();
            await instance.Node.LeaveAsync();
        }))];
        Assert.That(Cluster.RunUntil(() => stopping.All(task => task.IsCompletedSuccessfully), TimeSpan.FromMinutes(1)), "the instances stop");
    }

    /// <summary>Sends requests one after the other, to the instances in turn.</summary>
    /// <returns>How many were admitted.</returns>
    public int Send(int requests, string key = "key", IReadOnlyList<VirtualInstance>? to = null) => Cluster.Run(async () =>
    {
        int admitted = 0;
        to ??= Serving;
        for (int request = 0; request < requests; request++)
        {
            admitted += await to[request % to.Count].AdmitsAsync(key) ? 1 : 0;
        }

        return admitted;
    });

    public void Advance(double seconds) => Cluster.Advance(TimeSpan.FromSeconds(seconds));

    public void Dispose() => Cluster.Dispose();
}

internal sealed record VirtualInstance(VirtualNode Node, Messenger Messenger, Participant Participant, SharedRateLimits Limits)
{
    public bool IsOwner => Participant.Decider.Statistics.IsOwner;

    public async Task<bool> AdmitsAsync(string key) => (await Limits.CreateFixedWindowLimiter(key, VirtualInstances.ThirtyAnHour).AcquireAsync()).IsAcquired;
}
