using Gossip.Simulation.Network;
using Gossip.Transports;

namespace Gossip.Tests.Documentation.Samples;

/// <summary>A network without sockets.</summary>
internal static class NetworkSamples
{
    public static async Task<bool> InMemoryAsync(GossipOptions options, CancellationToken cancellationToken)
    {
        #region in-memory network
        var network = new InMemoryNetwork(seed: 1);
        InMemoryTransport first = network.CreateTransport(), second = network.CreateTransport();
        await using Cluster a = await Cluster.StartAsync(options with { NodeName = "a", Transport = first }, cancellationToken);
        await using Cluster b = await Cluster.StartAsync(options with { NodeName = "b", Transport = second }, cancellationToken);

        network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(TimeSpan.FromMilliseconds(2)), PacketLoss = 0.1 };
        await b.JoinAsync([$"{first.EndPoint}"], cancellationToken);

        using (network.Divide([first]))
        {
            // The nodes do not reach each other here.
        }
        #endregion
        return a.AliveCount == 2 && b.AliveCount == 2;
    }
}
