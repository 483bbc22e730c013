using Gossip.Messaging.Tests.Maps;
using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.Links.HalfBroken;

/// <summary>Carries out a <see cref="BadPlan"/>, while the <see cref="BadChecks"/> use all instances.</summary>
internal sealed class BadRun : IDisposable
{
    private readonly BadPlan _plan;
    private readonly VirtualCluster _cluster;
    private readonly VirtualRegistry? _registry;
    private readonly List<BadInstance> _instances = [];

    public BadRun(BadPlan plan)
    {
        _plan = plan;
        _cluster = new VirtualCluster(plan.Seed) { KeepsEvents = false };
        _registry = plan.HasRegistry ? new VirtualRegistry(_cluster) : null;
        for (int i = 0; i < plan.Members; i++)
        {
            _instances.Add(new BadInstance(_cluster, _registry));
            _cluster.Advance(TimeSpan.FromSeconds(0.53));
        }

        _cluster.Advance(TimeSpan.FromSeconds(8));
        Healthy = [.. _instances.Where(instance => instance != Bad)];
        Checks = new BadChecks(_cluster, _instances, Healthy, plan);
    }

    public BadInstance Bad => _instances[_plan.Bad];

    public BadInstance[] Healthy { get; }

    public BadChecks Checks { get; }

    /// <summary>Runs the simulation with the bad member's fault for as long as the plan says.</summary>
    public void Suffer()
    {
        TimeSpan end = _cluster.Elapsed + TimeSpan.FromSeconds(_plan.Length);
        ImpairNetwork();
        while (_cluster.Elapsed < end)
        {
            Interrupt();
            Checks.Advance(_plan.Up);
        }
    }

    /// <summary>Ends the fault, and waits until the bad member serves again.</summary>
    public void Recover()
    {
        _cluster.Impair(Bad.Node, inward: null, outward: null);
        for (int second = 0; second < 45 && Bad.Sessions.IsBehind; second++)
        {
            Checks.Advance(1);
        }

        Checks.Require(!Bad.Sessions.IsBehind, "no recovery", Bad.Messenger.NotReadyReason);
        Checks.Finish();
    }

    public void Crash(CrashKind kind)
    {
        Bad.Entry?.Stopped = _cluster.Elapsed;
        Bad.Node.Crash(kind);
        Bad.Start(async () => await Bad.Messenger.DisposeAsync());
        Checks.Advance(_plan.Down);
        _instances[_plan.Bad] = new BadInstance(_cluster, _registry, Bad.Node);
    }

    /// <summary>The machine of the bad member aborts its connections, and is cut off once the resets have arrived.</summary>
    public Partition Sever()
    {
        Bad.Node.Transport.AbortConnections();
        _cluster.Advance(TimeSpan.FromMilliseconds(0.7));
        return _cluster.Network.Divide([Bad.Node.Transport]);
    }

    public void Dispose() => _cluster.Dispose();

    private void ImpairNetwork()
    {
        LinkConditions lossy = BadNetwork.Losing(_plan.Percent);
        var delay = TimeSpan.FromSeconds(_plan.Percent / 50.0);
        var slow = new LinkConditions { Latency = LatencyDistribution.Uniform(delay / 4, delay) };
        (LinkConditions? inward, LinkConditions? outward) = _plan.Fault switch
        {
            BadFault.Loss => (lossy, lossy),
            BadFault.InwardLoss => (lossy, null),
            BadFault.OutwardLoss => (null, lossy),
            BadFault.Delay => (slow, slow),
            _ => default((LinkConditions?, LinkConditions?)),
        };
        _cluster.Impair(Bad.Node, inward, outward);
    }

    private void Interrupt()
    {
        switch (_plan.Fault)
        {
            case BadFault.Pauses:
                Bad.Entry?.Stopped = _cluster.Elapsed;
                Bad.Node.Pause();
                Checks.Advance(_plan.Down);
                Bad.Entry?.Stopped = null;
                Bad.Node.Resume();
                break;
            case BadFault.Cuts:
                using (_cluster.Network.Divide([Bad.Node.Transport]))
                {
                    Checks.Advance(_plan.Down);
                }

                break;
            case BadFault.Crashes:
                Crash(CrashKind.ProcessLost);
                break;
            case BadFault.ContainerCrashes:
                Crash(CrashKind.ContainerLost);
                break;
        }
    }
}
