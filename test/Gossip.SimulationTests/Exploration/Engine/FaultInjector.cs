using Gossip.Simulation;
using Gossip.Simulation.Exploration.Invariants;
using Gossip.Simulation.Network;

namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>Applies the faults of a plan to a cluster.</summary>
internal sealed class FaultInjector
{
    /// <summary>How long a node waits before it tries to join again.</summary>
    private static readonly TimeSpan s_retry = TimeSpan.FromSeconds(5);

    private readonly ExplorationPlan _plan;
    private readonly VirtualCluster _cluster;
    private readonly PlannedNode[] _nodes;
    private readonly ActiveConditions _conditions;
    private readonly Func<int, GossipOptions, GossipOptions>? _tamper;
    private readonly Dictionary<Fault, Action> _ends = new(ReferenceEqualityComparer.Instance);
    private int _replaced;

    public FaultInjector(ExplorationPlan plan, VirtualCluster cluster, Func<int, GossipOptions, GossipOptions>? tamper)
    {
        _plan = plan;
        _cluster = cluster;
        _tamper = tamper;
        _conditions = new ActiveConditions(cluster.Network);
        _nodes = [.. Enumerable.Range(0, plan.Nodes).Select(number => new PlannedNode(number))];
    }

    /// <summary>All nodes of the plan, running or not.</summary>
    public IReadOnlyList<PlannedNode> Nodes => _nodes;

    public IEnumerable<PlannedNode> Running => _nodes.Where(node => node.IsRunning);

    /// <summary>Starts the initial nodes and joins them.</summary>
    public void Begin()
    {
        if (_plan.Load.Datagram > 0)
        {
            _cluster.Network.Conditions = _cluster.Network.Conditions with { LargestPacket = _plan.Load.Datagram };
        }

        foreach (PlannedNode node in _nodes.Take(_plan.Starters))
        {
            Start(node, moved: true);
        }
    }

    /// <summary>Begins a fault.</summary>
    public void Begin(Fault fault)
    {
        if (fault.Kind.IsOfTheNetwork())
        {
            _conditions.Begin(fault);
            _ends[fault] = () => _conditions.End(fault);
            return;
        }

        switch (fault.Kind)
        {
            case FaultKind.Partition:
                _ends[fault] = _cluster.Network.Divide(TransportsOf(fault.Nodes)).Dispose;
                break;
            case FaultKind.Jobs:
                _ends[fault] = new JobSeries(_cluster, _plan, fault, () => Running.FirstOrDefault()?.Life).End;
                break;
            case FaultKind.Mute:
                _ends[fault] = _cluster.Network.Mute(TransportsOf(fault.Nodes), TransportsOf(fault.Others)).Dispose;
                break;
            default:
                var ends = new List<Action>();
                foreach (int number in fault.Nodes)
                {
                    Befall(_nodes[number], fault, ends);
                }

                _ends[fault] = () => ends.ForEach(static end => end());
                break;
        }
    }

    /// <summary>Ends a fault.</summary>
    public void End(Fault fault)
    {
        if (_ends.Remove(fault, out Action? end))
        {
            end();
        }
    }

    /// <summary>Makes a node join through another one. If that fails, it tries again through any running node, as in a real deployment.</summary>
    public void Join(PlannedNode node, PlannedNode through) =>
        _cluster.Simulator.Start(() => JoinAsync(node, node.Life!, through));

    private async Task JoinAsync(PlannedNode node, VirtualNode joiner, PlannedNode? through)
    {
        while (node.IsRunning && node.Life == joiner)
        {
            try
            {
                if (through is not null)
                {
                    await joiner.JoinAsync(through.Life!);
                }

                return;
            }
            catch (Exception exception) when (exception is JoinFailedException or ObjectDisposedException)
            {
                await Task.Delay(s_retry, _cluster.Simulator.Time);
                through = Running.FirstOrDefault(other => other != node);
            }
        }
    }

    private void Befall(PlannedNode node, Fault fault, List<Action> ends)
    {
        switch (fault.Kind)
        {
            case FaultKind.Restart:
                Start(node, moved: false);
                return;
            case FaultKind.Move:
                Start(node, moved: true);
                return;
            case FaultKind.Replace:
                Replace(node);
                return;
        }

        if (!node.IsRunning)
        {
            return;
        }

        VirtualNode life = node.Life!;
        switch (fault.Kind)
        {
            case FaultKind.Crash:
                Crash(node, CrashKind.MachineLost);
                break;
            case FaultKind.Kill:
                Crash(node, CrashKind.ProcessLost);
                break;
            case FaultKind.Outage:
                Crash(node, CrashKind.MachineLost);
                ends.Add(() => Return(node, life));
                break;
            case FaultKind.Leave:
                Leave(node);
                break;
            case FaultKind.Readdress:
                life.MoveTo();
                break;
            case FaultKind.Jump:
                life.JumpClock(TimeSpan.FromSeconds(fault.Amount));
                break;
            case FaultKind.Metadata:
                UpdateMetadata(life, (int)fault.Amount, fault.At);
                break;
            case FaultKind.Stall:
                life.Stall();
                ends.Add(life.Resume);
                break;
            case FaultKind.Pause:
                node.Pause();
                ends.Add(life.Resume);
                break;
            case FaultKind.Bandwidth:
                life.Transport.BytesPerSecond = (long)fault.Amount;
                ends.Add(() => life.Transport.BytesPerSecond = 0);
                break;
        }
    }

    private void Start(PlannedNode node, bool moved)
    {
        if (node.Life is { Transport.IsDown: false })
        {
            Crash(node, CrashKind.ProcessLost);
        }

        PlannedNode? seed = Running.FirstOrDefault();
        VirtualNode life = _cluster.AddNode(node.Name, options => Configure(node.Number, options), moved ? null : node.EndPoint);
        node.Start(life, _cluster.Invariants!.LivesOf(node.Name)[^1].Node!);
        if (seed is not null)
        {
            Join(node, seed);
        }
    }

    private void Replace(PlannedNode node)
    {
        if (node.IsRunning)
        {
            Crash(node, CrashKind.ProcessLost);
        }

        node.Rename(++_replaced);
        Start(node, moved: false);
    }

    /// <summary>Restarts a node after an outage, unless another fault has already started it.</summary>
    private void Return(PlannedNode node, VirtualNode lost)
    {
        if (!node.IsRunning && node.Life == lost)
        {
            Start(node, moved: false);
        }
    }

    /// <summary>Returns the options of the node with a number, with the bugs that a test inserts.</summary>
    public GossipOptions Configure(int number, GossipOptions assigned)
    {
        GossipOptions options = _plan.OptionsOf(number, assigned);
        return _tamper?.Invoke(number, options) ?? options;
    }

    private static void Crash(PlannedNode node, CrashKind kind)
    {
        node.Stop();
        node.Life!.Crash(kind);
    }

    private void Leave(PlannedNode node)
    {
        node.Stop();
        Cluster cluster = node.Life!.Cluster;
        InvariantMonitor monitor = _cluster.Invariants!;
        GossipOptions options = node.Watched!.Options;
        _cluster.Simulator.Start(async () =>
        {
            TimeSpan started = monitor.Elapsed;
            await cluster.LeaveAsync();
            if (!node.WasPaused && monitor.Elapsed - started > options.Limits.LeaveTimeout + options.ProbeTimeout)
            {
                monitor.Report("leaving ends in time", node.Name, $"It took {monitor.Elapsed - started}; Limits.LeaveTimeout is {options.Limits.LeaveTimeout}.");
            }

            await cluster.ShutdownAsync();
        });
    }

    private void UpdateMetadata(VirtualNode life, int length, double at)
    {
        byte[] metadata = new byte[length];
        Array.Fill(metadata, (byte)(at * 7));
        _cluster.Simulator.Start(async () =>
        {
            try
            {
                await life.Cluster.UpdateMetadataAsync(metadata);
            }
            catch (Exception exception) when (exception is ObjectDisposedException or InvalidOperationException)
            {
                // The node shut down or left before it could update its metadata.
            }
        });
    }

    private IEnumerable<InMemoryTransport> TransportsOf(IReadOnlyList<int> numbers) =>
        [.. numbers.Select(number => _nodes[number].Life?.Transport).OfType<InMemoryTransport>()];
}
