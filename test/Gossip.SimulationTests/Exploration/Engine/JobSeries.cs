using Gossip.Laboratory;
using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>Nodes with new names that start one after another, join through any member, run for some seconds and leave.</summary>
internal sealed class JobSeries
{
    /// <summary>The maximum number of concurrent jobs.</summary>
    private const int Most = 5;

    private readonly VirtualCluster _cluster;
    private readonly ExplorationPlan _plan;
    private readonly Fault _fault;
    private readonly Func<VirtualNode?> _member;
    private readonly Random _random;
    private readonly string _prefix;
    private readonly List<VirtualNode> _jobs = [];
    private bool _isOver;

    /// <param name="cluster">The cluster.</param>
    /// <param name="plan">The plan, with the options of the jobs.</param>
    /// <param name="fault">The fault, whose amount is the number of jobs that start each second.</param>
    /// <param name="member">Returns the member to join through.</param>
    public JobSeries(VirtualCluster cluster, ExplorationPlan plan, Fault fault, Func<VirtualNode?> member)
    {
        _cluster = cluster;
        _plan = plan;
        _fault = fault;
        _member = member;
        _random = cluster.Simulator.CreateRandom($"jobs at {fault.At}");

        // Two series can begin together, and no two running nodes may have one name.
        int earlier = plan.Faults.TakeWhile(other => !ReferenceEquals(other, fault))
            .Count(other => other.Kind == FaultKind.Jobs && other.At == fault.At);
        _prefix = earlier == 0 ? $"job-{fault.At}" : $"job{earlier}-{fault.At}";
        cluster.Simulator.Start(RunAsync);
    }

    /// <summary>Starts no more jobs, and kills the running ones.</summary>
    public void End()
    {
        _isOver = true;
        _jobs.ForEach(job => job.Crash(CrashKind.ProcessLost));
        _jobs.Clear();
    }

    private async Task RunAsync()
    {
        for (int number = 0; !_isOver; number++)
        {
            await _cluster.Simulator.WaitAsync(_random.UntilNext(TimeSpan.FromSeconds(1 / _fault.Amount)));
            if (!_isOver && _jobs.Count < Most)
            {
                await StartAsync($"{_prefix}-{number}");
            }
        }
    }

    private async Task StartAsync(string name)
    {
        VirtualNode job = await _cluster.AddNodeAsync(name, assigned => _plan.OptionsOf(0, assigned), _cluster.Network.NextFreeEndPoint());
        if (_isOver)
        {
            job.Crash(CrashKind.ProcessLost);
            return;
        }

        _jobs.Add(job);
        _ = _cluster.Simulator.Start(() => LiveAsync(job, TimeSpan.FromSeconds(10 * _random.NextDouble())));
    }

    private async Task LiveAsync(VirtualNode job, TimeSpan life)
    {
        try
        {
            if (_member() is { } member)
            {
                await job.JoinAsync(member);
            }
        }
        catch (Exception exception) when (exception is JoinFailedException or ObjectDisposedException)
        {
            // The job runs alone, or was killed.
        }

        await _cluster.Simulator.WaitAsync(life);
        if (_jobs.Remove(job))
        {
            await job.LeaveAsync();
        }
    }
}
