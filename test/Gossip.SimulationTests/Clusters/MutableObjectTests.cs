using System.Net;
using Gossip.Simulation;
using Gossip.Simulation.Scenarios;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.Clusters;

/// <summary>The application changes objects that it has got from a node, or has given to it.</summary>
public sealed class MutableObjectTests
{
    [Test]
    public void Changing_the_endpoints_of_members_does_not_affect_the_node()
    {
        using VirtualCluster cluster = Joined(2);

        foreach (Member member in cluster.Nodes[0].Cluster.Members)
        {
            member.EndPoint.Port = 80;
            member.Address.EndPoint.Port = 81;
            ((NodeAddress)member).EndPoint.Address = IPAddress.Loopback;
        }

        AssertUndisturbed(cluster);
    }

    [Test]
    public void Changing_the_source_of_a_message_does_not_affect_the_node([Values] Delivery delivery)
    {
        using VirtualCluster cluster = Joined(2);
        List<UserMessage> received = cluster.Read(cluster.Nodes[0]);
        cluster.Send(cluster.Nodes[1], cluster.Nodes[0].Cluster.LocalMember, [1], delivery);
        cluster.Advance(1.Seconds());

        received.Single().Source.Port = 80;

        AssertUndisturbed(cluster);
    }

    [Test]
    public void A_peer_store_may_change_the_peers_that_it_gets()
    {
        var store = new ChangingStore();
        using VirtualCluster cluster = Joined(2, options => options with { PeerStore = store });

        AssertUndisturbed(cluster);

        Assert.That(store.Changes, Is.Positive);
    }

    [Test]
    public void The_destination_may_change_as_soon_as_the_call_returns()
    {
        using VirtualCluster cluster = Joined(2);
        List<UserMessage> received = cluster.Read(cluster.Nodes[1]);
        var destination = IPEndPoint.Parse($"{cluster.Nodes[1].EndPoint}");

        Task sending = cluster.Nodes[0].Cluster.SendAsync(new NodeAddress("", destination), Bytes("x"), Delivery.Reliable);
        destination.Port = 80;
        cluster.Run(() => sending);

        Assert.That(received, Has.Count.EqualTo(1));
    }

    [Test]
    public void A_node_keeps_copies_of_the_objects_in_its_options()
    {
        using var cluster = new VirtualCluster(seed: 1);
        var advertised = IPEndPoint.Parse("10.9.0.1:7946");
        List<string> seeds = ["10.9.0.1"];
        VirtualNode node = cluster.AddNode(
            configure: options => options with { AdvertiseEndPoint = advertised, Seeds = seeds },
            endPoint: IPEndPoint.Parse("10.9.0.1:7946"));

        advertised.Port = 80;
        seeds.Clear();

        Assert.That(node.Cluster.Context.Options.AdvertiseEndPoint, Is.EqualTo(node.EndPoint));
        Assert.That(node.Cluster.Context.Options.Seeds, Has.Count.EqualTo(1));
    }

    [Test]
    public void A_member_keeps_its_endpoint_and_the_scope_of_its_address()
    {
        var given = IPEndPoint.Parse("[fe80::1%2]:7946");
        var member = new Member("a", given);

        given.Port = 80;
        member.EndPoint.Address.ScopeId = 3;

        Assert.That(member.EndPoint, Is.EqualTo(IPEndPoint.Parse("[fe80::1%2]:7946")));
    }

    [Test]
    public void An_unchanged_endpoint_is_the_same_object_in_each_record_of_a_member()
    {
        using VirtualCluster cluster = Joined(2);
        Member before = cluster.Nodes[0].Cluster.Members.Single(member => member.Name == cluster.Nodes[1].Name);

        cluster.Nodes[1].Leave();
        cluster.Advance(1.Seconds());

        Assert.That(cluster.Nodes[0].Cluster.Members.Departed.Single().EndPoint, Is.SameAs(before.EndPoint));
    }

    private static void AssertUndisturbed(VirtualCluster cluster)
    {
        MemberSnapshot before = cluster.Nodes[0].Cluster.Members;
        cluster.Advance(30.Seconds());
        Assert.That(cluster.Nodes[0].Cluster.Members, Is.EquivalentTo(before));
        Assert.That(before.Select(member => member.EndPoint), Is.EquivalentTo(cluster.Nodes.Select(node => node.EndPoint)));
        Assert.That(before.Select(member => member.EndPoint.Port), Is.All.EqualTo(7946));
    }

    private sealed class ChangingStore : IPeerStore
    {
        public int Changes { get; private set; }

        public ValueTask<IReadOnlyList<RememberedPeer>> LoadAsync(CancellationToken cancellationToken) => new([]);

        public ValueTask SaveAsync(IReadOnlyList<RememberedPeer> peers, CancellationToken cancellationToken)
        {
            peers[0].EndPoint.Port = 80;
            Changes++;
            return default;
        }
    }
}
