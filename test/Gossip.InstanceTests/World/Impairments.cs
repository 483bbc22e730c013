using Gossip.Simulation.Network;

namespace Gossip.InstanceTests.World;

/// <summary>The machines whose network half works.</summary>
internal sealed class Impairments(Site site)
{
    private readonly HashSet<Machine> _machines = [];

    public bool IsOn => _machines.Count > 0;

    /// <summary>Whether only other machines are impaired.</summary>
    public bool Spares(Instance instance) => IsOn && !_machines.Contains(instance.Machine);

    /// <summary>Impairs the network between some machines and all others.</summary>
    /// <param name="step">"lose", "lose-in" or "lose-out" with a percentage, or "delay" with the most milliseconds.</param>
    /// <param name="machines">The machines.</param>
    /// <param name="amount">That number.</param>
    public void Begin(string step, Machine[] machines, double amount)
    {
        var delay = TimeSpan.FromMilliseconds(amount);
        LinkConditions bad = step == "delay"
            ? new LinkConditions { Latency = LatencyDistribution.Uniform(delay / 4, delay) }
            : site.Network.Conditions with { PacketLoss = amount / 100, StreamLoss = amount / 100 };
        site.Interruptions.Add(site.Clock.Now);
        _machines.UnionWith(machines);
        Set(machines, inward: step == "lose-out" ? null : bad, outward: step == "lose-in" ? null : bad);
    }

    public void End()
    {
        Set(_machines, inward: null, outward: null);
        _machines.Clear();
    }

    private void Set(IEnumerable<Machine> machines, LinkConditions? inward, LinkConditions? outward)
    {
        foreach (Machine machine in machines)
        {
            foreach (Machine other in site.Machines.Where(other => other != machine))
            {
                site.Network.SetLink(other.Place, machine.Place, inward);
                site.Network.SetLink(machine.Place, other.Place, outward);
            }
        }
    }
}
