using System.Net;
using Gossip.Joining;
using Gossip.Simulation;

namespace Gossip.SimulationTests.Clusters;

/// <summary>The address of a running node changes: a new lease, a laptop in another network, a virtual machine that was moved.</summary>
[Category("Medium")]
public sealed class ChangedAddressTests
{
    private static readonly TimeSpan Enough = TimeSpan.FromMinutes(1);

    [Test]
    [FewSeeds]
    public void A_node_whose_address_changes_is_recognized_within_5_seconds([Values(2, 4, 30)] int nodes, [Values(1, 2, 3)] int seed)
    {
        using VirtualCluster cluster = NameTakeoverTests.AgreeingCluster(nodes, seed);
        VirtualNode moved = cluster.Nodes[^1];
        int[] before = [.. cluster.Nodes.Select(node => node.Events.Count)];

        moved.MoveTo();

        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromSeconds(5)), $"seed {seed}");
        cluster.Advance(TimeSpan.FromMinutes(10));
        foreach ((VirtualNode node, int told) in cluster.Nodes.Zip(before))
        {
            Assert.That(
                node.Events.Skip(told).Select(change => (change.GetType(), change.Member.Name, change.Member.EndPoint)),
                Is.EqualTo(new[] { (typeof(MemberUpdated), moved.Name, moved.EndPoint) }),
                $"seed {seed}: each hears of it once, {moved} itself included, and of nothing else; {node}");
        }
    }

    [Test]
    [FewSeeds]
    public void A_node_that_advertises_a_name_is_found_where_the_name_leads([Values(1, 2, 3)] int seed)
    {
        using VirtualCluster cluster = NameTakeoverTests.AgreeingCluster(4, seed);
        VirtualNode? laptop = null;
        IPEndPoint first = cluster.Network.NextFreeEndPoint();
        laptop = cluster.AddNode("laptop", options => options with { AdvertiseEndPoint = new DnsEndPoint("laptop.example.com", first.Port), ResolveSeed = ResolveAsync }, first);
        cluster.Run(() => laptop.JoinAsync(cluster.Nodes[0]));
        cluster.Advance(Enough);

        laptop.MoveTo();

        Assert.That(cluster.RunUntil(cluster.AllAgree, 2 * Enough), $"seed {seed}");
        int told = cluster.Nodes[0].Events.Count;
        cluster.Advance(10 * Enough);
        Assert.That(cluster.Nodes[0].Events.Skip(told), Is.Empty, $"seed {seed}");

        IPEndPoint AddressOf(string host) => IPAddress.TryParse(host, out IPAddress? address) ? new IPEndPoint(address, first.Port) : laptop?.EndPoint ?? first;

        Task<ResolvedSeed> ResolveAsync(SeedAddress name, CancellationToken cancellationToken) =>
            Task.FromResult(new ResolvedSeed([new SeedTarget(new NodeAddress("", AddressOf(name.Host)))], []));
    }

    [Test]
    [FewSeeds]
    public void A_node_that_comes_back_at_another_address_after_an_hour_is_found_again([Values(1, 2, 3)] int seed)
    {
        using VirtualCluster cluster = NameTakeoverTests.AgreeingCluster(5, seed);
        VirtualNode laptop = cluster.Nodes[3];
        IPEndPoint old = laptop.EndPoint;
        using (cluster.Network.Divide([laptop.Transport]))
        {
            cluster.Advance(TimeSpan.FromHours(1));
            laptop.MoveTo();
            Assert.That(cluster.Nodes[0].StateOf(laptop), Is.Null);
        }

        int told = cluster.Nodes[0].Events.Count;

        Assert.That(cluster.RunUntil(cluster.AllAgree, 2 * GossipOptions.Lan().HealInterval), $"seed {seed}");
        Assert.That(cluster.Nodes[0].Events.Skip(told).Select(change => change.Member.EndPoint), Has.None.EqualTo(old));
    }

    [Test]
    [FewSeeds]
    public void Nodes_that_move_again_and_again_break_no_invariant([Values(1, 2, 3, 4, 5)] int seed)
    {
        using var cluster = new VirtualCluster(seed);
        cluster.CheckInvariants();
        VirtualNode[] nodes = [.. Enumerable.Range(0, 6).Select(_ => cluster.AddNode())];
        cluster.JoinAll();
        for (int i = 0; i < 60; i++)
        {
            cluster.Advance(TimeSpan.FromSeconds(i % 7));
            nodes[i % 4].MoveTo();
        }

        // Of 300 seeds 4 need more than a minute.
        Assert.That(cluster.RunUntil(cluster.AllAgree, 3 * Enough), $"seed {seed}");
    }

    [Test]
    public void A_lone_node_whose_address_has_changed_tells_the_new_one_in_a_join([Values] bool isSeed)
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode moved = cluster.AddNode();
        moved.MoveTo();
        VirtualNode other = cluster.AddNode();

        cluster.Run(() => isSeed ? other.JoinAsync(moved) : moved.JoinAsync(other));
        cluster.Advance(Enough);

        Assert.That(
            other.Events.Where(change => change.Member.Name == moved.Name).Select(change => change.Member.EndPoint),
            Is.EqualTo(new[] { moved.EndPoint }));
    }

    [Test]
    public void An_address_that_was_configured_stays()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode seed = cluster.AddNode();
        var configured = IPEndPoint.Parse("10.9.9.9:7946");
        VirtualNode node = cluster.AddNode(configure: options => options with { AdvertiseEndPoint = configured }, endPoint: configured);
        cluster.JoinAll(seed);

        node.MoveTo();
        cluster.Advance(Enough);

        Assert.That(node.Cluster.LocalMember.EndPoint, Is.EqualTo(configured));
    }

    [Test]
    public void A_node_that_has_left_announces_no_new_address()
    {
        using VirtualCluster cluster = NameTakeoverTests.AgreeingCluster(3, seed: 1);
        VirtualNode leaving = cluster.Nodes[2];
        cluster.Run(() => leaving.Cluster.LeaveAsync());

        leaving.MoveTo();
        cluster.Advance(Enough);

        Assert.That(cluster.Nodes[0].StateOf(leaving), Is.Null.Or.EqualTo(MemberState.Left));
        Assert.That(leaving.Cluster.LocalMember.State, Is.EqualTo(MemberState.Left));
    }
}
