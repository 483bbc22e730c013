using System.Net;
using Gossip.Simulation.Network;
using Gossip.Transports;

namespace Gossip.Tests.Clusters;

public sealed class OptionsCopyTests
{
    [Test]
    public async Task Tags_and_limits_that_change_after_the_start_was_called_have_no_effect()
    {
        TaskScheduler scheduler = new ConcurrentExclusiveSchedulerPair().ExclusiveScheduler;
        using var opened = new ManualResetEventSlim();
        Task gate = Task.Factory.StartNew(() => opened.Wait(), CancellationToken.None, TaskCreationOptions.None, scheduler);
        var tags = new Dictionary<string, string> { ["role"] = "web" };
        var limits = new GossipLimits { PacketBufferSize = 1300 };
        Task<Cluster> starting = Cluster.StartAsync(Unhurried.Node() with
        {
            Tags = tags,
            Limits = limits,
            Transport = new InMemoryNetwork().CreateTransport(new IPEndPoint(IPAddress.Loopback, GossipOptions.DefaultPort)),
            Scheduler = scheduler,
        });

        tags["role"] = "db";
        limits.PacketBufferSize = 65_000;
        opened.Set();

        await gate;
        await using Cluster cluster = await starting;
        Assert.That(cluster.LocalMember.Tags["role"], Is.EqualTo("web"));
        Assert.That(cluster.Broadcasts.MaximumMessageLength, Is.LessThan(1300));
    }
}
