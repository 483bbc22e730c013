using Gossip.Messaging.Tests.Maps;

namespace Gossip.Messaging.Tests.Links.HalfBroken;

/// <summary>An instance that ends a link by its own choice keeps its vote, and its peer does not take it for crashed.</summary>
public sealed class ReleasedLinkTests
{
    private static readonly ReplicatedMapOptions Confirmed = new() { ConfirmWrites = true };

    /// <summary>The partition begins before the notice arrives, before the answer to it arrives, or after both.</summary>
    [Test]
    public void After_a_release_and_a_partition_only_the_older_serves([Values(0, 1)] int releaser, [Values(0.5, 1.5, 2.5)] double delay)
    {
        using var maps = new MapCluster(2, Confirmed);
        Release(maps, releaser);
        maps.Advance(delay / 1000);
        maps.Messengers.CutOff(0);

        maps.Advance(5);

        Assert.That(maps.All.Select(map => map.IsBehind), Is.EqualTo(new[] { false, true }));
    }

    [Test]
    public void An_instance_yields_if_its_machine_aborts_a_released_link()
    {
        using var maps = new MapCluster(2, Confirmed);
        maps.Messengers.CutOff(0);
        Release(maps, 0);
        maps.Advance(0.1);

        maps.Cluster.Nodes[0].Transport.AbortConnections();
        maps.Advance(5);

        Assert.That(maps[0].Statistics.BehindReason, Does.Contain("at its own end"));
    }

    private static void Release(MapCluster maps, int member) => maps.Cluster.Run(() =>
    {
        maps.Messengers.LinkBetween(member, 1 - member)!.Release();
        return Task.CompletedTask;
    });
}
