using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.SimulationTests.Clusters;

/// <summary>A firewall that refuses connections looks like a process that has ended.</summary>
public sealed class RefusingHostTests
{
    [Test]
    [Category("Exhaustive")]
    public void A_host_that_refuses_all_connections_rarely_fails([Values(0, 0.1, 0.3)] double loss, [Values] bool detectsCrashes)
    {
        GossipOptions options = GossipOptions.Lan() with { Limits = detectsCrashes ? new() : new() { RestartTime = Timeout.InfiniteTimeSpan } };
        int failures = 0;
        for (int seed = 1; seed <= 10; seed++)
        {
            using var cluster = new VirtualCluster(seed, options);
            VirtualNode[] nodes = [.. cluster.AddAcquainted([.. Enumerable.Range(0, 10).Select(i => $"node-{seed}-{i}")])];
            cluster.Network.Conditions = new LinkConditions { PacketLoss = loss };
            foreach (VirtualNode other in nodes.Skip(1))
            {
                cluster.Network.SetLink(other.Transport, nodes[0].Transport, cluster.Network.Conditions with { RefusesConnections = true });
            }

            cluster.Advance(TimeSpan.FromMinutes(30));
            failures += nodes.SelectMany(node => node.Events).OfType<MemberFailed>().DistinctBy(failed => failed.Member.Incarnation).Count();
        }

        TestContext.Out.WriteLine($"{loss:P0} lost, crash detection {(detectsCrashes ? "on" : "off")}: {failures} failures");
        Assert.That(failures, Is.AtMost(loss == 0 ? 0 : 5), "never without loss, and otherwise once an hour; seeds 1 to 10");
    }
}
