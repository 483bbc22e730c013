using Gossip.Laboratory.Production;
using Gossip.Simulation;

namespace Gossip.SimulationTests.Production;

public sealed class DisturbancesTests
{
    [Test]
    public void A_node_that_starts_where_a_cut_off_node_was_is_cut_off_as_well()
    {
        using var cluster = new VirtualCluster(seed: 1);
        var disturbances = new Disturbances(() => cluster.Elapsed);
        VirtualNode former = cluster.AddNode("former"), other = cluster.AddNode("other");
        using (disturbances.Begin([former]))
        {
            former.Crash();
            disturbances.Forget(former);
            VirtualNode newcomer = cluster.Run(() => cluster.AddNodeAsync("newcomer", options => options, former.EndPoint));
            cluster.Advance(TimeSpan.FromMinutes(1));

            Assert.That(disturbances.CalmSince(newcomer, other), Is.EqualTo(cluster.Elapsed));
            Assert.That(disturbances.CalmSince(other, null), Is.EqualTo(TimeSpan.Zero));
        }
    }
}
