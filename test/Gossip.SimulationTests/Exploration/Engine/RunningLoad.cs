using System.Buffers.Binary;
using Gossip.Laboratory;
using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>Applies the load of a plan to the nodes that run, until it is ended.</summary>
internal sealed class RunningLoad
{
    /// <summary>In bytes. A few of them fill a packet.</summary>
    private const int BroadcastLength = 200;

    private readonly VirtualCluster _cluster;
    private readonly FaultInjector _nodes;
    private readonly Random _random;
    private readonly JobSeries? _workers;
    private readonly VirtualNode? _outcast;
    private int _version;
    private bool _isOver;

    public RunningLoad(VirtualCluster cluster, ExplorationPlan plan, FaultInjector nodes, int firstNumber = 0)
    {
        _version = firstNumber;
        _cluster = cluster;
        _nodes = nodes;
        _random = cluster.Simulator.CreateRandom($"load at {cluster.Elapsed.Ticks}");
        Repeat(plan.Load.Changes, () => WithAnyNode(Change));
        Repeat(plan.Load.Broadcasts, () => WithAnyNode(Broadcast));
        if (plan.Load.Workers > 0)
        {
            // No fault of a plan begins before zero, so the workers get other names than its jobs.
            var series = new Fault(FaultKind.Jobs, At: -1 - Math.Floor(cluster.Elapsed.TotalSeconds), For: 0, [], [], plan.Load.Workers);
            _workers = new JobSeries(cluster, plan, series, () => nodes.Running.FirstOrDefault()?.Life);
        }

        if (plan.Load.Filter && nodes.Running.FirstOrDefault(node => node.Number != PlannedLoad.FilteringNode)?.Life is { } seed)
        {
            VirtualNode outcast = _outcast = cluster.AddNode(
                $"{PlannedLoad.Outcast}-{cluster.Nodes.Count}", assigned => plan.OptionsOf(0, assigned));
            Try(() => outcast.JoinAsync(seed));
            Repeat(rate: 1, () => Try(() => outcast.Cluster.UpdateMetadataAsync(NextValue(sizeof(int)))));
        }
    }

    /// <summary>Raised when a node begins to change its metadata to a number. The numbers rise.</summary>
    public event Action<VirtualNode, int>? Changed;

    /// <summary>Raised when a node broadcasts a number under its key. The numbers rise.</summary>
    public event Action<VirtualNode, int>? Broadcasted;

    /// <summary>Returns the number in metadata or in a broadcast of a load.</summary>
    public static int NumberOf(ReadOnlyMemory<byte> value) =>
        BinaryPrimitives.TryReadInt32LittleEndian(value.Span, out int number) ? number : 0;

    /// <summary>Ends the load, and kills the members that belong to it.</summary>
    public void End()
    {
        _isOver = true;
        _workers?.End();
        _outcast?.Crash(CrashKind.ProcessLost);
    }

    private void Repeat(double rate, Action act) => _cluster.Simulator.Start(async () =>
    {
        while (rate > 0 && !_isOver)
        {
            act();
            await _cluster.Simulator.WaitAsync(_random.UntilNext(TimeSpan.FromSeconds(1 / rate)));
        }
    });

    private void WithAnyNode(Action<VirtualNode> act)
    {
        if (_random.OneOf([.. _nodes.Running]) is { Life: { } node })
        {
            act(node);
        }
    }

    private void Change(VirtualNode node)
    {
        byte[] value = NextValue(sizeof(int));
        Changed?.Invoke(node, NumberOf(value));
        Try(() => node.Cluster.UpdateMetadataAsync(value));
    }

    private void Broadcast(VirtualNode node)
    {
        byte[] value = NextValue(BroadcastLength);
        Broadcasted?.Invoke(node, NumberOf(value));
        Try(() => node.Cluster.BroadcastAsync(value, key: "load"));
    }

    /// <summary>Returns the next number, followed by bytes that cannot be compressed.</summary>
    private byte[] NextValue(int length)
    {
        byte[] value = new byte[length];
        _random.NextBytes(value);
        BinaryPrimitives.WriteInt32LittleEndian(value, ++_version);
        return value;
    }

    private void Try(Func<Task> work) => _cluster.Simulator.Start(async () =>
    {
        try
        {
            await work();
        }
        catch (Exception exception) when (exception is ObjectDisposedException or InvalidOperationException or JoinFailedException)
        {
            // A fault has ended the node, or cut it off.
        }
    });
}
