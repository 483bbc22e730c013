using Gossip.Simulation;

namespace Gossip.Tests.Clusters;

public sealed class ShutdownTokenTests
{
    [Test]
    public void A_shutdown_with_a_token_completes_when_the_node_has_stopped()
    {
        using var cluster = VirtualCluster.Start(1, seed: 1);
        using var source = new CancellationTokenSource();
        Cluster node = cluster.Nodes[0].Cluster;

        bool hasStopped = cluster.Run(async () =>
        {
            await node.ShutdownAsync(source.Token);
            return node.Completion.IsCompletedSuccessfully;
        });

        Assert.That(hasStopped);
    }

    [Test]
    public void A_cancelled_token_ends_the_wait_and_the_shutdown_continues()
    {
        using var cluster = VirtualCluster.Start(1, seed: 1);
        Cluster node = cluster.Nodes[0].Cluster;

        Assert.That(
            () => cluster.Run(() => node.ShutdownAsync(new CancellationToken(canceled: true))),
            Throws.InstanceOf<OperationCanceledException>());

        Assert.That(cluster.RunUntil(() => node.Completion.IsCompletedSuccessfully, TimeSpan.FromSeconds(1)));
    }

    [Test]
    public void The_method_without_a_token_still_converts_to_an_inferred_delegate()
    {
        using var cluster = VirtualCluster.Start(1, seed: 1);
        Cluster node = cluster.Nodes[0].Cluster;
        var stop = node.ShutdownAsync;

        cluster.Run(stop);

        Assert.That(node.Completion.IsCompletedSuccessfully);
    }
}
