using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.Topics;

/// <summary>Publishers that are faster than a link.</summary>
[Category("Medium")]
public sealed class BusyTopicTests
{
    [Test]
    public void A_healthy_member_misses_nothing_of_a_burst([Values(1, 2, 8, 1000)] int publishers)
    {
        using var messengers = new MessengerFixture(2, messengers: new MessengerOptions { MaximumQueuedBytes = 1 << 20, MaximumLogBytes = 0 });
        List<Received<byte[]>> received = messengers.Collect<byte[]>(1, "bytes");

        Publish(messengers, publishers, messages: 1000);
        messengers.Advance(5);

        Assert.That(received.Count(message => message.Missed == 0), Is.EqualTo(1000));
    }

    [Test]
    public void A_slow_member_that_still_reads_delays_a_burst_by_a_second([Values(1, 8)] int publishers)
    {
        using MessengerFixture messengers = WithSlowLink();
        messengers.Collect<byte[]>(1, "bytes");
        TimeSpan began = messengers.Cluster.Elapsed;

        Publish(messengers, publishers, messages: 2000);

        Assert.That((messengers.Cluster.Elapsed - began).TotalSeconds, Is.InRange(0.9, 1.5));
    }

    [Test]
    public void A_member_that_stays_behind_gets_or_is_told_of_the_messages_of_a_quiet_topic()
    {
        using MessengerFixture messengers = WithSlowLink();
        messengers.Collect<byte[]>(1, "bytes");
        List<Received<int>> quiet = messengers.Collect<int>(1, "quiet");

        for (int second = 0; second < 40; second++)
        {
            messengers.Publish<int>(0, "quiet", second is > 5 and <= 10 ? [second] : []);
            Publish(messengers, publishers: 1, messages: 500);
            messengers.Advance(1);
        }

        Assert.That(quiet.Sum(message => Math.Max(1, message.Missed)), Is.EqualTo(5));
    }

    /// <summary>The link carries about 400 KB in a second.</summary>
    private static MessengerFixture WithSlowLink()
    {
        var messengers = new MessengerFixture(2, messengers: new MessengerOptions { MaximumQueuedBytes = 4 << 20, MaximumLogBytes = 4 << 20 });
        messengers.Cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(TimeSpan.FromMilliseconds(150)) };
        return messengers;
    }

    private static void Publish(MessengerFixture messengers, int publishers, int messages) =>
        messengers.Cluster.Run(() => Task.WhenAll(Enumerable.Range(0, publishers).Select(async _ =>
        {
            for (int i = 0; i < messages / publishers; i++)
            {
                await messengers[0].PublishAsync("bytes", new byte[10_000]);
            }
        })));
}
