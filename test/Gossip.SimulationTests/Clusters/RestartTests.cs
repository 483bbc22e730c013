using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;

namespace Gossip.SimulationTests.Clusters;

/// <summary>A node is back before the others have missed it.</summary>
public sealed class RestartTests
{
    [Test]
    public void Every_member_sees_a_quick_restart_once([Values] CrashKind kind, [Values] bool joins)
    {
        using var cluster = VirtualCluster.Start(6, seed: 1);
        cluster.Advance(10.Seconds());
        VirtualNode ended = cluster.Nodes[^1];

        ended.Crash(kind);
        cluster.Advance(50.Milliseconds());
        VirtualNode back = cluster.Restart(ended);
        if (joins)
        {
            cluster.Run(() => back.JoinAsync(cluster.Nodes[0]));
        }

        cluster.Advance(10.Seconds());

        Assert.That(back.Cluster.LocalMember.RunId, Is.Not.Null.And.Not.EqualTo(ended.Cluster.LocalMember.RunId));
        Assert.That(cluster.Nodes.Take(5).Select(node => Restarts(node, back)), Has.All.EqualTo(new[] { back.Cluster.LocalMember.RunId }));
    }

    [Test]
    public void Tags_and_a_refuted_suspicion_leave_the_run_as_it_is()
    {
        using var cluster = VirtualCluster.Start(4, seed: 1);
        VirtualNode node = cluster.Nodes[^1];
        uint? run = node.Cluster.LocalMember.RunId;

        cluster.Run(() => node.Cluster.ChangeTagsAsync(tags => tags["release"] = "2"));
        node.Pause();
        cluster.Advance(3.Seconds());
        node.Resume();
        cluster.Advance(10.Seconds());

        Assert.That(node.Cluster.LocalMember.Incarnation, Is.GreaterThan(2), "it has refuted a suspicion");
        Assert.That(node.Cluster.LocalMember.RunId, Is.EqualTo(run));
        Assert.That(cluster.Nodes[0].Events.OfType<MemberUpdated>().Select(update => update.IsRestart), Is.EqualTo([false]));
    }

    [Test]
    public void A_restart_with_a_clock_that_was_set_back_is_seen_too()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode watcher = cluster.AddNode("watcher");
        var tomorrow = Wire.NodeRun.Start(random: 7, cluster.Simulator.Time.GetUtcNow().AddDays(1));
        VirtualNode ahead = cluster.AddNode("node", options => options with { Run = tomorrow });
        cluster.JoinAll();
        cluster.Advance(5.Seconds());

        ahead.Crash();
        VirtualNode back = cluster.AddNode("node", endPoint: ahead.EndPoint);
        cluster.Run(() => back.JoinAsync(watcher));
        cluster.Advance(1.Seconds());

        Assert.That(Restarts(watcher, back), Is.EqualTo([back.Cluster.LocalMember.RunId]));
    }

    [Test]
    public void A_restart_elsewhere_is_known_as_soon_with_any_clock([Values(-1, 1, -250)] int daysOfFormer, [Range(1, 3)] int seed)
    {
        using var cluster = VirtualCluster.Start(7, seed);
        VirtualNode[] others = [.. cluster.Nodes];
        var run = Wire.NodeRun.Start(random: 7, cluster.Simulator.Time.GetUtcNow().AddDays(daysOfFormer));
        VirtualNode former = cluster.AddNode("node", options => options with { Run = run });
        cluster.JoinAll();
        cluster.Advance(10.Seconds());

        former.Crash();
        VirtualNode back = cluster.AddNode("node", options => options with { Seeds = [$"{others[0].EndPoint}"] });
        cluster.Simulator.Start(() => back.Cluster.ChangeTagsAsync(tags => tags["ready"] = "yes"));
        cluster.Advance(3.Seconds());

        Assert.That(others.Select(watcher => Restarts(watcher, back)), Has.All.EqualTo(new[] { back.Cluster.LocalMember.RunId }));
    }

    private static uint?[] Restarts(VirtualNode watcher, VirtualNode member) =>
    [
        .. from update in watcher.Events.OfType<MemberUpdated>()
           where update.IsRestart && update.Member.Name == member.Name
           select update.Member.RunId,
    ];
}
