using Gossip.InstanceTests.World;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Gossip.InstanceTests.Checks;

/// <summary>Checks <see cref="Rule.TroubleIsReported"/>. It sees what the visitors and a load balancer's probe see.</summary>
internal sealed class HealthWatch(Site site, Checker checker)
{
    /// <summary>In seconds.</summary>
    private const double TimeToReport = 30;

    /// <summary>In seconds. When a fault ends, an instance may be healthy for this long before its next write has returned.</summary>
    private const double TimeToWrite = 3;

    /// <summary>For each instance, when it began the first write since the last one that has returned.</summary>
    private readonly Dictionary<Instance, double> _stuckSince = [];
    private readonly Dictionary<Instance, double> _lastReported = [];

    private double Now => site.Clock.Now;

    public void NoteWrite(Instance instance) => _stuckSince.TryAdd(instance, Now);

    public void NoteReturn(Instance instance) => _stuckSince.Remove(instance);

    /// <param name="hasVisitors">Whether the visitors keep trying to write.</param>
    public void Observe(bool hasVisitors)
    {
        foreach ((Instance instance, double since) in _stuckSince)
        {
            if (!hasVisitors || !instance.Server.IsOpen)
            {
                _stuckSince.Remove(instance);
            }
            else if (instance.Clock.IsRunning && SecondsRun(instance, since) >= TimeToReport - TimeToWrite)
            {
                Probe(instance, since);
            }
        }
    }

    /// <summary>With the planted bug "cheerful", the health check always passes.</summary>
    private void Probe(Instance instance, double since)
    {
        if (site.Bug != "cheerful" && HealthProbe.Ask(instance).Status != HealthStatus.Healthy)
        {
            _lastReported[instance] = Now;
        }

        bool hasJustRecovered = SecondsRun(instance, _lastReported.GetValueOrDefault(instance)) < TimeToWrite;
        if (SecondsRun(instance, since) >= TimeToReport && !hasJustRecovered)
        {
            checker.Fail(Rule.TroubleIsReported, $"{instance} is healthy, although none of its writes has returned for {Now - since:0} s.");
        }
    }

    private double SecondsRun(Instance instance, double since) => Now - since - instance.Pauses.SecondsWithin(since, Now);
}
