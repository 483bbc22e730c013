using System.Net;
using Gossip.Simulation;
using Gossip.Simulation.Scenarios;
using Gossip.SimulationTests.Exploration;
using Gossip.SimulationTests.UserMessages;

namespace Gossip.SimulationTests.Clusters;

public sealed class ForeignGoodbyeTests
{
    /// <summary>Serf gossips its own goodbye first, and takes a member for failed if that of memberlist overtakes it.</summary>
    [Test]
    public void The_goodbye_of_another_implementation_is_gossiped_and_not_pushed()
    {
        using var cluster = VirtualCluster.Start(8, seed: 1);
        cluster.Advance(10.Seconds());
        var first = new NodeAddress("", cluster.Nodes[0].EndPoint);
        cluster.Stranger().TrySendPacket(Messages.Alive("serf", IPEndPoint.Parse("10.9.9.9:7946"), 1), first);
        cluster.Advance(20.Milliseconds());
        Assert.That(Count(MemberState.Alive), Is.EqualTo(8));

        cluster.Stranger().TrySendPacket(Messages.Dead("serf", "serf", incarnation: 1), first);
        cluster.Advance(20.Milliseconds());
        Assert.That(Count(MemberState.Left), Is.InRange(1, 4));

        cluster.Advance(1.Seconds());
        Assert.That(Count(MemberState.Left), Is.EqualTo(8));

        int Count(MemberState state) =>
            cluster.Nodes.Count(node => node.Cluster.Members.All.Any(member => member.Name == "serf" && member.State == state));
    }
}
