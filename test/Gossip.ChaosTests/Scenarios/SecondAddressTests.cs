using System.Net;
using Gossip.ChaosTests.Expectations;
using Gossip.ChaosTests.Network;
using Gossip.ChaosTests.Nodes;

namespace Gossip.ChaosTests.Scenarios;

/// <summary>A machine gets a second address, which its route prefers, as with a cable beside Wi-Fi.</summary>
[RequiresPeer("serf")]
internal sealed class SecondAddressTests : ChaosTest
{
    /// <summary>Serf refuses every update of a member that has changed its address.</summary>
    [Test]
    public async Task Serf_keeps_a_node_with_two_addresses_through_a_pause_and_sees_its_next_tag()
    {
        VirtualNetwork network = await CreateNetworkAsync(3);
        ProtocolBounds bounds = Preset.For(3);
        Host host = network.Hosts[1];
        AgentNode other = await StartAgentAsync(network.Hosts[0]);
        AgentNode node = await StartAgentAsync(host with { Address = IPAddress.Any }, "--join", other.Address);
        SerfNode serf = await StartSerfAsync(network.Hosts[2], seed: other.Host);
        await AgreeAsync([other, node, serf], bounds.SpreadToNewSerf, "all know each other");
        await Shell.RunAsync($"""
            ip -n {host.Namespace} address add {network.AddressOf(100)}/16 dev eth0
            ip -n {host.Namespace} route replace 10.77.0.0/16 dev eth0 src {network.AddressOf(100)}
            """);

        await node.Process.SignalAsync("STOP");
        await Eventually.Async(async () => !await other.SeesAliveAsync(node.Name), bounds.EveryoneNotices, "the node is suspected");
        await node.Process.SignalAsync("CONT");
        await Task.Delay(bounds.Spread); // it looks at its address before its next push/pull
        await node.Process.WriteLineAsync("meta leader");

        await Eventually.Async(
            async () => (await serf.TagsOfAsync(node.Name))?.GetValueOrDefault("role") == "leader", bounds.Spread, "Serf shows the tag");
        await AgreeAsync([other, node, serf], bounds.Agreement, "all have the node at its first address");
        Assert.That(node.Transcript, Does.Not.Contain("The address of this node changed"));
        Assert.That(other.Transcript + serf.Transcript, Does.Not.Contain("Two nodes are named").And.Not.Contain("Conflicting address"));
    }
}
