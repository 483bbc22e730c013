using Gossip.Simulation;
using Gossip.Simulation.Exploration.Invariants;
using Gossip.Simulation.Network;
using Gossip.SimulationTests.UserMessages.Broadcasts;

namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>
/// One member awaits thousands of broadcasts a second, while another is paused or cut off, and then perhaps loses packets. That member
/// falls behind by more than a node usually keeps, and must still get each broadcast once, unless it is declared failed.
/// </summary>
internal sealed class HeavyTrafficCheck(VirtualCluster cluster, FaultInjector nodes, InvariantMonitor monitor)
{
    public const string Name = "a member that falls behind gets every broadcast";

    /// <summary>Each further member receives all the traffic, and only makes the run slower.</summary>
    public const int MostNodes = 6;

    /// <summary>Longer than broadcasts are kept, so that their repair does not count against later checks.</summary>
    private static readonly TimeSpan s_rest = TimeSpan.FromSeconds(40);

    private readonly Random _random = cluster.Simulator.CreateRandom("heavy traffic");
    private readonly VirtualNode[] _members = [.. nodes.Running.Select(node => node.Life!)];

    public void Check()
    {
        _random.Shuffle(_members);
        int failures = CountFailures();
        using var reading = new CancellationTokenSource();
        var traffic = new HeavyTraffic(cluster, sender: _members[0], _members, reading.Token);
        traffic.Start(callers: _random.GetItems([50, 200, 2000], 1)[0], rate: _random.Next(4000, 6000));
        cluster.Advance(TimeSpan.FromSeconds(_random.NextDouble() / 2));

        Interrupt(_members[1], TimeSpan.FromSeconds(1.5 + (1.5 * _random.NextDouble())));
        if (_random.Next(2) == 0)
        {
            LosePackets(_members[1], share: 0.1 + (0.1 * _random.NextDouble()));
        }

        if (traffic.Finish() is { } wrong && CountFailures() == failures)
        {
            monitor.Report(Name, _members[1].Name, wrong);
        }

        cluster.Simulator.Start(() =>
        {
            reading.Cancel();
            return Task.CompletedTask;
        });
        cluster.Advance(s_rest);
    }

    private int CountFailures() => _members.Sum(member => member.Events.OfType<MemberFailed>().Count());

    private void Interrupt(VirtualNode member, TimeSpan duration)
    {
        if (_random.Next(2) == 0)
        {
            using IDisposable cut = cluster.Network.Divide([member.Transport]);
            cluster.Advance(duration);
            return;
        }

        member.Pause();
        cluster.Advance(duration);
        member.Resume();
    }

    /// <summary>Only the sender's line is lossy, so that the probes of the other members keep this one alive.</summary>
    private void LosePackets(VirtualNode member, double share)
    {
        var lossy = new LinkConditions { Latency = LatencyDistribution.Constant(TimeSpan.FromMilliseconds(20)), PacketLoss = share };
        cluster.Network.SetLink(_members[0].Transport, member.Transport, lossy);
        cluster.Advance(TimeSpan.FromSeconds(10));
        cluster.Network.SetLink(_members[0].Transport, member.Transport, null);
    }
}
