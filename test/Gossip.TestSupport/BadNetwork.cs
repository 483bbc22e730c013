using Gossip.Simulation;
using Gossip.Simulation.Network;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.TestSupport;

/// <summary>Gives one member a network that half works.</summary>
internal static class BadNetwork
{
    public static LinkConditions Losing(int percent) => new() { PacketLoss = percent / 100.0, StreamLoss = percent / 100.0 };

    /// <summary>The member loses packets in both directions.</summary>
    public static void Impair(this VirtualCluster cluster, VirtualNode bad, int percent) =>
        cluster.Impair(bad, Losing(percent), Losing(percent));

    /// <summary>The first of some hosts loses packets in both directions.</summary>
    public static void Impair(this InMemoryNetwork network, IServiceProvider[] hosts, int percent)
    {
        InMemoryTransport[] transports =
            [.. hosts.Select(host => (InMemoryTransport)host.GetRequiredService<IOptionsMonitor<GossipOptions>>().CurrentValue.Transport!)];
        foreach (InMemoryTransport other in transports[1..])
        {
            network.SetLink(other, transports[0], Losing(percent));
            network.SetLink(transports[0], other, Losing(percent));
        }
    }

    /// <summary>A direction without conditions works well.</summary>
    public static void Impair(this VirtualCluster cluster, VirtualNode bad, LinkConditions? inward, LinkConditions? outward)
    {
        foreach (VirtualNode other in cluster.Nodes.Where(node => node != bad))
        {
            cluster.Network.SetLink(other.Transport, bad.Transport, inward);
            cluster.Network.SetLink(bad.Transport, other.Transport, outward);
        }
    }
}
