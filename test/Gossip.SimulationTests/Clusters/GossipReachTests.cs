using Gossip.Members;
using Gossip.Simulation;
using Gossip.Simulation.Scenarios;

namespace Gossip.SimulationTests.Clusters;

/// <summary>How often gossip misses a member of a small cluster, if no push/pull repairs that.</summary>
[Category("Exhaustive")]
public sealed class GossipReachTests
{
    private const int Runs = 2000;

    [Test]
    public void Gossip_alone_reaches_all_of_four_members() => Assert.That(CountMisses(4, ProtocolRules.All), Is.Zero);

    [Test]
    public void Gossip_alone_rarely_misses_one_of_six_members()
    {
        int own = CountMisses(6, ProtocolRules.All), peers = CountMisses(6, ProtocolRules.Memberlist);

        TestContext.Out.WriteLine($"Of {Runs} changes, {own} miss a member; with memberlist's rules {peers}");
        Assert.That(own, Is.InRange(1, Runs / 20));
    }

    private static int CountMisses(int members, ProtocolRules rules) => Enumerable.Range(1, Runs).Count(seed =>
    {
        using var cluster = new VirtualCluster(seed, GossipOptions.Lan() with { PushPullInterval = TimeSpan.Zero, Rules = rules });
        VirtualNode[] nodes = [.. cluster.AddAcquainted([.. Enumerable.Range(0, members).Select(i => $"node-{i}")])];
        cluster.Advance(2.Seconds());

        cluster.Run(() => nodes[0].Cluster.UpdateMetadataAsync(new byte[] { 1 }));
        cluster.Advance(3.Seconds());
        return nodes.Any(node => node.Cluster.Members.Single(member => member.Name == nodes[0].Name).Metadata.IsEmpty);
    });
}
