using static Gossip.Messaging.Tests.Starting.StartingInstances;

namespace Gossip.Messaging.Tests.Starting;

/// <summary>A new instance whose seeds lead only to one that drains, and to one that has ended.</summary>
public sealed class DrainingSeedTests
{
    [Test]
    public void A_silent_seed_does_not_delay_the_handover([Values] bool hasSessions)
    {
        using var instances = new StartingInstances();
        Instance old = instances.Start(options => options, hasSessions: hasSessions);
        instances.Cluster.Run(async () => await old.Map.SetAsync("cart", "apples"));
        instances.Cluster.Run(() => old.Node.Cluster.LeaveAsync());

        Instance next = instances.Start(options => options with { Seeds = ["10.9.9.1", $"{old.Node.EndPoint}"] }, hasSessions: hasSessions);

        Assert.That(instances.AwaitReady(next), Is.LessThan(1));
        Assert.That(next.Map["cart"], Is.EqualTo("apples"));
    }
}
