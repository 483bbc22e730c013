using System.Net;
using Gossip.Simulation;
using Gossip.Simulation.Exploration.Invariants;
using Gossip.Simulation.Network;

namespace Gossip.SimulationTests.Exploration.Engine;

/// <summary>
/// Restarts one more member in several ways, on a network without faults. The others send it direct messages at the moment at which they
/// learn of a run, and again just before that run ends. Each must arrive once.
/// </summary>
internal sealed class RestartCheck(VirtualCluster cluster, ExplorationPlan plan, FaultInjector nodes, InvariantMonitor monitor)
{
    public const string Name = "direct messages reach a new run";

    private const string Receiver = "restarting";
    private const int Runs = 3;

    private static readonly TimeSpan s_delivery = TimeSpan.FromMilliseconds(100);

    /// <summary>Long enough for a name to pass to another address.</summary>
    private static readonly TimeSpan s_learning = TimeSpan.FromSeconds(5);

    private readonly VirtualNode[] _senders = [.. nodes.Running.Select(node => node.Life!)];
    private readonly Random _random = cluster.Simulator.CreateRandom("restarts");
    private readonly List<VirtualNode> _informed = [];
    private readonly Dictionary<int, string> _due = [];
    private VirtualNode? _receiver;
    private int _sent;

    public void Check()
    {
        Array.ForEach(_senders, sender => cluster.Simulator.Start(() => WatchAsync(sender)));
        IPEndPoint? endPoint = null;
        for (int run = 0; run < Runs && monitor.Breach is null; run++)
        {
            VirtualNode receiver = Start(endPoint);

            // Only the senders that have learnt of the run by then are checked.
            _ = cluster.RunUntil(() => _informed.Count == _senders.Length, s_learning);
            cluster.Advance(_random.NextDouble() * TimeSpan.FromSeconds(1));
            _receiver = null;
            _informed.ForEach(sender => Send(sender, receiver));
            cluster.Advance(s_delivery);
            if (_due.Count > 0)
            {
                monitor.Report(Name, Receiver, $"Its run {run} lacks {string.Join(", ", _due.Values)}.");
            }

            End(receiver);
            endPoint = _random.Next(4) == 0 ? null : receiver.EndPoint;
        }
    }

    private VirtualNode Start(IPEndPoint? endPoint)
    {
        _informed.Clear();
        VirtualNode receiver = cluster.AddNode(Receiver, Configure, endPoint);
        _receiver = receiver;
        cluster.Simulator.Start(() => ReceiveAsync(receiver));
        return receiver;
    }

    private GossipOptions Configure(GossipOptions assigned)
    {
        GossipOptions options = nodes.Configure(plan.Nodes, assigned);
        return options with
        {
            Seeds = [$"{_senders[_random.Next(_senders.Length)].EndPoint}"],
            Limits = options.Limits with { InboxDepth = new GossipLimits().InboxDepth },
        };
    }

    private void End(VirtualNode receiver)
    {
        if (_random.Next(4) == 0)
        {
            receiver.Leave();
        }
        else
        {
            receiver.Crash(_random.GetItems(Enum.GetValues<CrashKind>(), 1)[0]);
        }

        cluster.Advance(Math.Pow(_random.NextDouble(), 3) * TimeSpan.FromSeconds(5));
    }

    private async Task WatchAsync(VirtualNode sender)
    {
        await foreach (NodeEvent change in sender.Cluster.WatchAsync())
        {
            if (_receiver is { } receiver && change.Member.RunId == receiver.Cluster.LocalMember.RunId && !_informed.Contains(sender))
            {
                _informed.Add(sender);
                Send(sender, receiver);
            }
        }
    }

    private void Send(VirtualNode sender, VirtualNode receiver)
    {
        foreach (Delivery delivery in Enum.GetValues<Delivery>())
        {
            int number = ++_sent;
            var address = new NodeAddress(_random.Next(4) == 0 ? "" : Receiver, receiver.EndPoint);
            _due.Add(number, $"a {delivery} message of {sender.Name} to {address}");
            cluster.Simulator.Start(async () =>
            {
                try
                {
                    await sender.Cluster.SendAsync(address, BitConverter.GetBytes(number), delivery);
                }
                catch (DeliveryFailedException exception)
                {
                    monitor.Report(Name, sender.Name, exception.Message);
                }
            });
        }
    }

    private async Task ReceiveAsync(VirtualNode receiver)
    {
        await foreach (UserMessage message in receiver.Cluster.ReceiveAsync())
        {
            if (message.IsDirect && !_due.Remove(RunningLoad.NumberOf(message.Payload)))
            {
                monitor.Report(Name, Receiver, $"It has received a message from {message.Source} again.");
            }
        }
    }
}
