using Gossip.Simulation;
using Gossip.Simulation.Scenarios;

namespace Gossip.Tests.UserMessages.Direct;

/// <summary>A member shuts down on a message, while its transport is slow to write. A short message uses the link.</summary>
[TestFixture(100)]
[TestFixture(20_000)]
public sealed class ReceiptsAtStopTests(int length)
{
    [Test]
    public void The_shutdown_waits_for_the_receipt()
    {
        (Task call, TimeSpan shutdown) = StopOnMessage(writeTakes: 200.Milliseconds());

        Assert.That(call.Status, Is.EqualTo(TaskStatus.RanToCompletion));
        Assert.That(shutdown, Is.EqualTo(200.Milliseconds()));
    }

    [Test]
    public void A_receipt_that_cannot_be_written_delays_the_shutdown_by_a_second()
    {
        (Task call, TimeSpan shutdown) = StopOnMessage(writeTakes: 10.Minutes());

        Assert.That(call.Exception?.InnerException, Is.TypeOf<DeliveryFailedException>());
        Assert.That(shutdown, Is.EqualTo(1.Seconds()));
    }

    private (Task Call, TimeSpan Shutdown) StopOnMessage(TimeSpan writeTakes)
    {
        using var cluster = new VirtualCluster(seed: 1);
        TimeSpan delay = TimeSpan.Zero;
        VirtualNode sender = cluster.AddNode();
        VirtualNode receiver = cluster.AddNode(configure: options => options with
        {
            Transport = new ContractTransport(options.Transport!, token => Task.Delay(delay, options.TimeProvider, token)),
        });
        cluster.JoinAll();
        cluster.Advance(5.Seconds());
        Assert.That(sender.Cluster.Links.Count, Is.EqualTo(1));
        Task Send() => sender.Cluster.SendAsync(receiver.Cluster.LocalMember, new byte[length], Delivery.Reliable);

        // A link that has just answered gets the next message without a check.
        cluster.Run(Send);
        delay = writeTakes;
        Task call = Send();
        TimeSpan shutdown = cluster.Run(async () =>
        {
            await receiver.Cluster.ReceiveAsync().Take(2).CountAsync();
            TimeSpan began = cluster.Elapsed;
            await receiver.Cluster.ShutdownAsync();
            return cluster.Elapsed - began;
        });
        Assert.That(cluster.RunUntil(() => call.IsCompleted, 1.Minutes()));
        return (call, shutdown);
    }
}
