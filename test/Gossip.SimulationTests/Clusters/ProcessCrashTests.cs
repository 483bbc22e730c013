using System.Buffers;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using Gossip.Transports;
using Gossip.Wire;

namespace Gossip.SimulationTests.Clusters;

/// <summary>The machine of a process that ended closes its connections and refuses new ones, so others need not wait for it.</summary>
public sealed class ProcessCrashTests
{
    private static readonly TimeSpan Enough = TimeSpan.FromMinutes(2);

    [TestCase(2, 10)]
    [TestCase(3, 10)]
    [TestCase(5, 20)]
    [TestCase(10, 20)]
    [TestCase(100, 20, Category = "Long,Release")]
    [TestCase(1000, 2, Category = "Exhaustive")]
    [Category("Medium")]
    public void All_members_know_within_a_second_that_a_process_has_ended(int nodes, int seeds)
    {
        var times = new List<TimeSpan>();
        for (int seed = 1; seed <= seeds; seed++)
        {
            ScenarioOutcome outcome = Scenario.Lan(nodes).Seed(seed)
                .At(TimeSpan.FromSeconds(10 + (0.1 * seed)), running => running.Crash(CrashKind.ProcessLost, 1))
                .For(20.Seconds())
                .Run();

            Assert.That(outcome.DetectionTimes.Values, Has.Count.EqualTo(nodes - 1).And.All.LessThan(1.Seconds()), $"seed {seed}: {outcome}");
            times.AddRange(outcome.DetectionTimes.Values);
        }

        TestContext.Out.WriteLine($"{nodes} nodes: half of them within {times.Order().ElementAt(times.Count / 2).TotalSeconds:0.00} s, all within {times.Max().TotalSeconds:0.00} s");
    }

    [Test]
    public void The_event_says_that_the_process_has_ended()
    {
        using VirtualCluster cluster = Agreeing(5, GossipOptions.Lan() with { ReportSuspicions = true });
        cluster.Nodes[3].Crash(CrashKind.ProcessLost);
        cluster.Advance(1.Seconds());

        NodeEvent[] events = [.. cluster.RunningNodes.SelectMany(node => node.Events)];
        Assert.That(events.OfType<MemberSuspected>().Select(suspected => suspected.Reason), Does.Contain(SuspicionReason.ProcessEnded));
        Assert.That(events.OfType<MemberFailed>().Select(failed => failed.Reason), Has.Exactly(4).EqualTo(FailureReason.ProcessEnded));
    }

    [Test]
    public void A_node_that_leaves_is_not_taken_for_a_crash([Values(2, 10)] int nodes, [Values(1, 2, 3)] int seed)
    {
        using VirtualCluster cluster = Agreeing(nodes, seed: seed);
        foreach (VirtualNode node in cluster.Nodes.Skip(nodes / 2).ToArray())
        {
            node.Leave();
            cluster.Advance(2.Seconds());
        }

        Assert.That(cluster.RunningNodes.SelectMany(node => node.Events), Has.None.InstanceOf<MemberFailed>());
    }

    [Test]
    public void A_process_that_is_paused_for_2_seconds_is_never_called_failed([Values(3, 10)] int nodes, [Values(1, 2, 3)] int seed)
    {
        using VirtualCluster cluster = Agreeing(nodes, seed: seed);
        for (int i = 0; i < 10; i++)
        {
            cluster.Nodes[1].Pause();
            cluster.Advance(2.Seconds());
            cluster.Nodes[1].Resume();
            cluster.Advance(5.Seconds());
        }

        Assert.That(cluster.RunningNodes.SelectMany(node => node.Events), Has.None.InstanceOf<MemberFailed>());
    }

    [Test]
    public void A_paused_process_behind_a_firewall_is_not_called_failed([Values(3, 10)] int nodes, [Values(1, 2, 3)] int seed)
    {
        using VirtualCluster cluster = Agreeing(nodes, seed: seed);
        VirtualNode paused = cluster.Nodes[1];
        foreach (VirtualNode other in cluster.Nodes.Where(node => node != paused))
        {
            cluster.Network.SetLink(other.Transport, paused.Transport, cluster.Network.Conditions with { RefusesConnections = true });
        }

        for (int i = 0; i < 10; i++)
        {
            paused.Pause();
            cluster.Advance(2.Seconds());
            paused.Resume();
            cluster.Advance(5.Seconds());
        }

        Assert.That(cluster.RunningNodes.SelectMany(node => node.Events), Has.None.InstanceOf<MemberFailed>());
    }

    [Test]
    public void A_crash_is_known_within_a_second_after_a_change_of_address([Values(5, 20)] int nodes, [Values(1, 2, 3)] int seed)
    {
        using VirtualCluster cluster = Agreeing(nodes, seed: seed);
        VirtualNode moved = cluster.Nodes[1];
        moved.MoveTo();
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        cluster.Advance(5.Seconds());

        moved.Crash(CrashKind.ProcessLost);
        cluster.Advance(1.Seconds());
        Assert.That(cluster.RunningNodes.Select(node => node.StateOf(moved)), Has.All.EqualTo(MemberState.Failed));
    }

    [Test]
    public void Processes_that_end_together_are_known_within_2_seconds(
        [Values(3, 4, 10)] int nodes, [Values(1, 2, 3, 4, 5)] int seed)
    {
        using VirtualCluster cluster = Agreeing(nodes, seed: seed);
        VirtualNode[] crashed = [.. cluster.Nodes.Skip(nodes / 2)];
        foreach (VirtualNode node in crashed)
        {
            node.Crash(CrashKind.ProcessLost);
        }

        cluster.Advance(2.Seconds());
        Assert.That(cluster.RunningNodes.SelectMany(node => crashed.Select(node.StateOf)), Has.All.EqualTo(MemberState.Failed));
    }

    [Test]
    [FewSeeds]
    [Category("Medium")]
    public void One_member_cannot_take_the_places_of_all_watchers([Values(1, 2, 3)] int seed)
    {
        using VirtualCluster cluster = Agreeing(20, seed: seed);
        VirtualNode watched = cluster.Nodes[1], greedy = cluster.Nodes[^1];
        OpenWatches(cluster, greedy, watched, count: 40);
        foreach (VirtualNode node in cluster.Nodes.Skip(2).Where(node => node != greedy).ToArray())
        {
            node.Leave();
            OpenWatches(cluster, greedy, watched, count: 8);
            VirtualNode back = cluster.Restart(node);
            cluster.Run(() => back.JoinAsync(greedy));
            cluster.Advance(2.Seconds());
        }

        watched.Crash(CrashKind.ProcessLost);
        cluster.Advance(1.Seconds());
        Assert.That(cluster.RunningNodes.Select(node => node.StateOf(watched)), Has.All.EqualTo(MemberState.Failed));
    }

    [Test]
    public void A_process_that_is_back_within_the_restart_time_is_not_called_failed()
    {
        using VirtualCluster cluster = Agreeing(5);
        cluster.Nodes[1].Crash(CrashKind.ProcessLost);
        cluster.Advance(TimeSpan.FromMilliseconds(200));
        VirtualNode back = cluster.Restart(cluster.Nodes[1]);
        cluster.Run(() => back.JoinAsync(cluster.Nodes[0]));
        cluster.Advance(30.Seconds());

        Assert.That(cluster.AllAgree());
        Assert.That(cluster.RunningNodes.SelectMany(node => node.Events), Has.None.InstanceOf<MemberFailed>());
    }

    [Test]
    public void A_firewall_between_two_members_makes_neither_of_them_fail()
    {
        using VirtualCluster cluster = Agreeing(5);
        LinkConditions rejects = cluster.Network.Conditions with { RefusesConnections = true, PacketLoss = 1 };
        cluster.Network.SetLink(cluster.Nodes[0].Transport, cluster.Nodes[1].Transport, rejects);
        cluster.Network.SetLink(cluster.Nodes[1].Transport, cluster.Nodes[0].Transport, rejects);
        cluster.Advance(Enough);

        Assert.That(cluster.RunningNodes.SelectMany(node => node.Events), Has.None.InstanceOf<MemberFailed>());
    }

    [Test]
    public void With_an_infinite_restart_time_only_probes_find_out()
    {
        using VirtualCluster cluster = Agreeing(5, GossipOptions.Lan() with { Limits = new() { RestartTime = Timeout.InfiniteTimeSpan } });
        cluster.Nodes[1].Crash(CrashKind.ProcessLost);
        cluster.Advance(2.Seconds());
        Assert.That(cluster.RunningNodes.Select(node => node.StateOf(cluster.Nodes[1])), Has.None.EqualTo(MemberState.Failed));

        cluster.Advance(30.Seconds());
        Assert.That(cluster.RunningNodes.Select(node => node.StateOf(cluster.Nodes[1])), Has.All.EqualTo(MemberState.Failed));
    }

    [Test]
    public void Without_probes_no_member_is_declared_failed()
    {
        using VirtualCluster cluster = Agreeing(5, GossipOptions.Lan() with { ProbeInterval = TimeSpan.Zero });
        cluster.Nodes[1].Crash(CrashKind.ProcessLost);
        cluster.Advance(30.Seconds());

        Assert.That(cluster.RunningNodes.SelectMany(node => node.Events), Has.None.InstanceOf<MemberFailed>());
    }

    private static void OpenWatches(VirtualCluster cluster, VirtualNode from, VirtualNode to, int count)
    {
        var ping = new ArrayBufferWriter<byte>();
        PingMessage.Write(ping, sequenceNumber: 1, to.Name, from.EndPoint.Address.GetAddressBytes(), (ushort)from.EndPoint.Port, from.Name, linkSecret: [0]);
        for (int i = 0; i < count; i++)
        {
            cluster.Run(async () =>
            {
                Stream stream = await from.Transport.ConnectAsync(new NodeAddress("", to.EndPoint), CancellationToken.None);
                await stream.WriteAsync(ping.WrittenMemory);
            });
        }
    }

    private static VirtualCluster Agreeing(int nodes, GossipOptions? options = null, int seed = 1)
    {
        VirtualCluster cluster = VirtualCluster.Start(nodes, seed, options);
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        cluster.Advance(5.Seconds());
        return cluster;
    }
}
