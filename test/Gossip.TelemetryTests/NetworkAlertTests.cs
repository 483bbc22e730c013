using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.TelemetryTests;

/// <summary>The alerts on nodes that cannot reach each other.</summary>
internal sealed class NetworkAlertTests : AlertTest
{
    private const int MinutesUntilFiring = 12;

    [Test]
    public async Task An_even_split_fires_on_all_nodes_until_it_heals()
    {
        VirtualNode[] instances = StartInstances("a", "b", "c", "d");
        await PassAsync(MinutesUntilSteady);

        using (Simulation.Network.Divide([instances[0].Transport, instances[1].Transport]))
        {
            await PassAsync(MinutesUntilFiring);
            History.ExpectFiring(("GossipPartition", ["a", "b", "c", "d"]));
            await PassAsync(minutes: 20);
            History.ExpectFiring(("GossipPartition", ["a", "b", "c", "d"]));
        }

        await PassAsync(minutes: 2);
        History.ExpectFiring();
        await History.VerifyAsync();
    }

    [Test]
    public async Task A_node_that_is_cut_off_is_named_as_not_joined()
    {
        VirtualNode[] instances = StartInstances("a", "b", "c");
        await PassAsync(MinutesUntilSteady);

        using Partition partition = Simulation.Network.Divide([instances[2].Transport]);
        await PassAsync(MinutesUntilFiring);

        History.ExpectFiring(("GossipPartition", ["a", "b", "c"]), ("GossipNodeNotJoined", ["c"]));
        await History.VerifyAsync();
    }

    [Test]
    public async Task Two_groups_that_have_never_met_fire()
    {
        StartInstances("a", "b");
        StartInstances("c", "d");

        await PassAsync(MinutesUntilFiring);

        History.ExpectFiring(("GossipPartition", ["a", "b", "c", "d"]));
        await History.VerifyAsync();
    }

    [Test]
    public async Task The_smaller_side_fires_although_other_members_make_up_the_number()
    {
        VirtualNode cutOff = Start("a");
        VirtualNode companion = Simulation.AddNode();
        Start("b");
        Simulation.AddNode();
        Simulation.AddNode();
        Simulation.JoinAll();
        await PassAsync(MinutesUntilSteady);

        using Partition partition = Simulation.Network.Divide([cutOff.Transport, companion.Transport]);
        await PassAsync(MinutesUntilFiring);

        History.ExpectFiring(("GossipPartition", ["a"]));
        await History.VerifyAsync();
    }

    [Test]
    public async Task A_node_that_has_never_reached_its_seed_fires()
    {
        Start("a", options => options with { Seeds = ["10.250.0.1:7946"] });

        await PassAsync(MinutesUntilFiring);

        History.ExpectFiring(("GossipNodeNotJoined", ["a"]));
        await History.VerifyAsync();
    }

    [Test]
    public async Task Two_instances_without_TCP_between_them_fire()
    {
        VirtualNode[] instances = StartInstances("a", "b", "c");
        SetLinks(instances[1], instances[2], new LinkConditions { RefusesConnections = true });

        await PassAsync(MinutesUntilFiring);

        History.ExpectFiring(("GossipLinksMissing", ["b", "c"]));
        await History.VerifyAsync();
    }

    [Test]
    public async Task A_node_without_UDP_to_its_member_fires()
    {
        VirtualNode node = Start("a");
        VirtualNode member = Simulation.AddNode(configure: options => options.WithoutPacketDetours());
        Simulation.JoinAll();
        SetLinks(node, member, new LinkConditions { PacketLoss = 1 });

        await PassAsync(MinutesUntilFiring);

        History.ExpectFiring(("GossipPacketsBlocked", ["a"]));
        await History.VerifyAsync();
    }

    private void SetLinks(VirtualNode first, VirtualNode second, LinkConditions conditions)
    {
        Simulation.Network.SetLink(first.Transport, second.Transport, conditions);
        Simulation.Network.SetLink(second.Transport, first.Transport, conditions);
    }
}
