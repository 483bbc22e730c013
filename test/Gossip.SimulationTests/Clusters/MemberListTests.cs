using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;

namespace Gossip.SimulationTests.Clusters;

/// <summary>What an application can tell from the list of members, and from a watch of it.</summary>
public sealed class MemberListTests
{
    [Test]
    public void A_watch_with_a_marker_has_it_once_between_the_present_members_and_the_changes()
    {
        using var cluster = VirtualCluster.Start(3, seed: 1);
        VirtualNode watcher = cluster.Nodes[0];
        List<string> read = [];
        cluster.Simulator.Start(async () =>
        {
            await foreach (NodeEvent change in watcher.Cluster.WatchWithMarkerAsync())
            {
                read.Add(change is MembersListed ? "listed" : change.Member.Name);
                await Task.Delay(1.Seconds(), cluster.Simulator.Time);
            }
        });
        cluster.Advance(TimeSpan.FromMilliseconds(10));

        VirtualNode late = cluster.AddNode("late");
        cluster.Run(() => late.JoinAsync(watcher));
        cluster.Advance(10.Seconds());

        Assert.That(read[..3], Is.EquivalentTo(["node-0", "node-1", "node-2"]));
        Assert.That(read[3..], Is.EqualTo(["listed", "late"]));
        Assert.That(watcher.Events, Has.None.InstanceOf<MembersListed>(), "other watches have no marker");
    }

    [Test]
    public void An_address_finds_the_newest_member_while_its_predecessor_is_still_listed([Range(1, 3)] int seed)
    {
        using var cluster = VirtualCluster.Start(5, seed);
        cluster.Advance(5.Seconds());
        VirtualNode old = cluster.Nodes[2];
        old.Crash(CrashKind.ProcessLost);
        cluster.Advance(TimeSpan.FromMilliseconds(100));
        VirtualNode successor = cluster.AddNode("successor", endPoint: old.EndPoint);
        cluster.Run(() => successor.JoinAsync(cluster.Nodes[0]));
        cluster.Advance(TimeSpan.FromMilliseconds(20));
        Assert.That(cluster.Nodes[0].Sees(old));

        for (int step = 0; step < 50; step++)
        {
            Assert.That(
                cluster.RunningNodes.Select(node => node.Cluster.Members.TryFind(old.EndPoint, out Member? found) ? found.Name : null),
                Has.All.EqualTo("successor"),
                $"seed {seed}");
            cluster.Advance(TimeSpan.FromMilliseconds(100));
        }
    }
}
