using Gossip.Messaging;
using Gossip.Simulation;

namespace Gossip.TelemetryTests;

/// <summary>Real nodes in virtual time, whose metrics are sampled each minute for the rules of docs/prometheus-alerts.yml.</summary>
[Category("Medium")]
[RequiresPeer("promtool", Package = "prometheus")]
internal abstract class AlertTest
{
    /// <summary>Long enough for the rule on partitions to count a node.</summary>
    protected const int MinutesUntilSteady = 7;

    private readonly Dictionary<VirtualNode, Target> _targets = [];
    private readonly Dictionary<VirtualNode, Messenger> _messengers = [];

    protected VirtualCluster Simulation { get; private set; }

    protected MetricHistory History { get; private set; }

    [SetUp]
    public void StartSimulation()
    {
        History = new MetricHistory();
        Simulation = new VirtualCluster(seed: 1) { KeepsEvents = false };
    }

    [TearDown]
    public void EndSimulation()
    {
        Simulation.Dispose();
        History.Dispose();
        _targets.Clear();
        _messengers.Clear();
    }

    /// <summary>Starts a node that reports its metrics.</summary>
    protected VirtualNode Start(string name, Func<GossipOptions, GossipOptions>? configure = null, Target? target = null)
    {
        VirtualNode node = Simulation.AddNode(name, configure);
        _targets[node] = target ?? new Target();
        return node;
    }

    /// <summary>Starts an instance of an application: a node that reports its metrics, has a messenger, and joins a seed.</summary>
    protected VirtualNode StartInstance(string name, VirtualNode? seed = null, MessengerOptions? messaging = null)
    {
        VirtualNode node = Start(name, options => options with { Seeds = seed is null ? [] : [$"{seed.EndPoint}"] });
        _messengers[node] = Messenger.Start(node.Cluster, messaging);
        return node;
    }

    /// <summary>Starts instances that form one cluster, with the first as their seed.</summary>
    protected VirtualNode[] StartInstances(params string[] names)
    {
        VirtualNode first = StartInstance(names[0]);
        return [first, .. names[1..].Select(name => StartInstance(name, first))];
    }

    protected Messenger MessengerOf(VirtualNode instance) => _messengers[instance];

    /// <summary>Shuts an instance down gracefully.</summary>
    protected void Stop(VirtualNode instance)
    {
        Simulation.Run(() => MessengerOf(instance).DisposeAsync().AsTask());
        instance.Leave();
    }

    /// <summary>Lets minutes pass, and samples the metrics at the end of each.</summary>
    /// <param name="minutes">How many.</param>
    /// <param name="eachMinute">Runs at the start of each minute, and may let part of it pass.</param>
    protected async Task PassAsync(int minutes, Action? eachMinute = null)
    {
        for (int minute = 0; minute < minutes; minute++)
        {
            TimeSpan end = Simulation.Elapsed + TimeSpan.FromMinutes(1);
            eachMinute?.Invoke();
            Simulation.Advance(end - Simulation.Elapsed);
            await History.SampleAsync(_targets.Where(each => each.Key.IsRunning).ToDictionary(each => each.Key.Name, each => each.Value));

            // The test may continue on another thread, which a step makes the simulation's own.
            Simulation.Advance(TimeSpan.Zero);
        }
    }
}
