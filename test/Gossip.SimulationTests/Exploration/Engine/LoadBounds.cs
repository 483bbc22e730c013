using Gossip.Simulation;
using Gossip.Simulation.Exploration.Invariants;
using Gossip.Simulation.Network;

namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>Runs the load of a plan in a cluster without faults, and checks that times and traffic stay bounded.</summary>
internal sealed class LoadBounds(VirtualCluster cluster, ExplorationPlan plan, FaultInjector nodes, InvariantMonitor monitor)
{
    public const string Times = "news stays fast under load";
    public const string Traffic = "traffic stays bounded under load";
    public const string Broadcasts = "broadcasts arrive under load";
    public const string Once = "broadcasts arrive once";

    /// <summary>For each member in a second, besides its gossip.</summary>
    private const int MostPackets = 115;

    /// <summary>For each member in a minute.</summary>
    private const int MostConnections = 10;

    /// <summary>
    /// What a member that joins and leaves may cause: its join, and the links that it and its neighbours open and replace.
    /// </summary>
    private const int ConnectionsOfGuest = 30;

    /// <summary>For each member: the push of a broadcast, an offer to each of four neighbours, and their answers.</summary>
    private const int PacketsOfBroadcast = 10;

    /// <summary>
    /// A guest reads nothing. Once its small inbox is full, each member repeats its offers to it, and gets answers, for two probe timeouts.
    /// </summary>
    private const int PacketsOfFullInbox = 200;

    private static readonly TimeSpan s_duration = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_step = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan s_longest = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_lastBroadcasts = TimeSpan.FromSeconds(5);

    private readonly VirtualNode[] _members = [.. nodes.Running.Select(node => node.Life!)];
    private readonly Queue<(VirtualNode Node, int Number, TimeSpan At)> _changes = [];
    private readonly Dictionary<VirtualNode, int> _lastSent = [];
    private readonly HashSet<(VirtualNode Receiver, int Number)> _received = [];

    public void Check()
    {
        InMemoryNetworkStatistics sent = cluster.Network.Statistics;
        (long packets, long connections, int started) = (sent.PacketsSent, sent.Connections, cluster.Nodes.Count);
        Array.ForEach(_members, member => cluster.Simulator.Start(() => ReceiveAsync(member)));

        // Broadcasts of the load during the faults are still in the inboxes, with lower numbers.
        var load = new RunningLoad(cluster, plan, nodes, firstNumber: 1 << 24);
        load.Changed += (node, number) => _changes.Enqueue((node, number, cluster.Elapsed));
        load.Broadcasted += (node, number) => _lastSent[node] = number;
        double nodeSeconds = 0;
        for (TimeSpan elapsed = TimeSpan.Zero; elapsed < s_duration; elapsed += s_step)
        {
            cluster.Advance(s_step);
            nodeSeconds += s_step.TotalSeconds * cluster.Nodes.Count(node => !node.Transport.IsDown);
            CheckChanges();
        }

        int guests = cluster.Nodes.Count - started;
        long ofGuests = ConnectionsOfGuest * guests;
        bool fillsInboxes = plan.Load is { Inbox: > 0, Broadcasts: > 0 };
        long ofFullInboxes = fillsInboxes ? (long)(PacketsOfFullInbox * guests * nodeSeconds / s_duration.TotalSeconds) : 0;
        CheckTraffic(sent.PacketsSent - packets - ofFullInboxes, sent.Connections - connections - ofGuests, nodeSeconds);
        load.End();
        cluster.Advance(s_lastBroadcasts);
        CheckChanges();
        CheckBroadcasts();
        if (plan.Load.Broadcasts > 0)
        {
            new DeliveryCheck(cluster, plan, nodes, monitor).Check(_received);
        }
    }

    private async Task ReceiveAsync(VirtualNode member)
    {
        await foreach (UserMessage message in member.Cluster.ReceiveAsync())
        {
            if (!_received.Add((member, RunningLoad.NumberOf(message.Payload))))
            {
                monitor.Report(Once, member.Name, $"It has received broadcast {RunningLoad.NumberOf(message.Payload)} again.");
            }
        }
    }

    private void CheckChanges()
    {
        while (_changes.TryPeek(out (VirtualNode Node, int Number, TimeSpan At) change) && cluster.Elapsed - change.At >= s_longest)
        {
            _changes.Dequeue();
            if (Array.Find(_members, member => !Knows(member, change.Node.Name, change.Number)) is { } unaware)
            {
                monitor.Report(Times, unaware.Name, $"It does not know the change that {change.Node.Name} made at {change.At}.");
            }
        }
    }

    private static bool Knows(VirtualNode member, string name, int number) =>
        member.Cluster.TryGetMember(name, out Member? known) && RunningLoad.NumberOf(known.Metadata) >= number;

    private void CheckTraffic(long packets, long connections, double nodeSeconds)
    {
        GossipOptions options = plan.OptionsOf(0);
        double mostPackets = MostPackets + (options.GossipNodes / options.GossipInterval.TotalSeconds);
        mostPackets += PacketsOfBroadcast * plan.Load.Broadcasts;
        if (packets > mostPackets * nodeSeconds)
        {
            monitor.Report(
                Traffic, "the cluster", $"Each node sends {packets / nodeSeconds:F0} packets a second; the limit is {mostPackets:F0}.");
        }

        if (connections > MostConnections * nodeSeconds / 60)
        {
            double each = 60 * connections / nodeSeconds;
            monitor.Report(Traffic, "the cluster", $"Each node opens {each:F0} connections a minute; the limit is {MostConnections}.");
        }
    }

    private void CheckBroadcasts()
    {
        int due = _lastSent.Count * (_members.Length - 1);
        int missing = due - _lastSent.Values.Sum(number => _members.Count(member => _received.Contains((member, number))));
        if (missing > 0)
        {
            monitor.Report(
                Broadcasts, "the cluster", $"{missing} of {due} last values have not arrived {s_lastBroadcasts} after the load.");
        }
    }
}
