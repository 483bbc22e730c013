using Gossip.Security;
using Gossip.Simulation;
using Gossip.Simulation.Scenarios;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.UserMessages.Inbox;

/// <summary>A reader that is far behind is told so, and so is a sender of reliable messages that it slows.</summary>
public sealed class LaggingReaderTests
{
    private const int ReaderIsBehind = 82;
    private const int SlowedByReceiver = 83;

    [Test]
    public void A_slow_or_stuck_reader_gets_one_warning_after_ten_seconds([Values(1, 3600)] int secondsOfMessage)
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = Joined(2, options => options with { LoggerFactory = log });
        ReadSlowly(cluster, secondsOfMessage.Seconds());

        Send(cluster, count: 100, Delivery.BestEffort);
        cluster.Advance(9.Seconds());
        Assert.That(Lines(log, ReaderIsBehind), Is.Empty);

        cluster.Advance(30.Seconds());
        Assert.That(Lines(log, ReaderIsBehind), Has.Length.EqualTo(1));
    }

    [Test]
    public void An_application_that_reads_late_or_never_gets_no_warning()
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = Joined(2, options => options with { LoggerFactory = log });

        Send(cluster, count: 90, Delivery.BestEffort);
        cluster.Advance(125.Seconds());
        ReadSlowly(cluster, 100.Milliseconds());
        cluster.Advance(30.Seconds());

        Assert.That(Lines(log, ReaderIsBehind), Is.Empty);
    }

    [Test]
    public void A_metric_has_the_age_of_the_oldest_unread_message()
    {
        List<double> ages = [];
        using MetricRecorder metrics = MetricRecorder.OfNode("lagging", "gossip.inbox.age", measured => ages.Add(measured.Value));
        using var cluster = new VirtualCluster(seed: 1);
        cluster.AddNode();
        VirtualNode reader = cluster.AddNode("lagging");

        Send(cluster, count: 2, Delivery.Reliable);
        cluster.Advance(7.Seconds());
        metrics.Observe();
        cluster.Read(reader);
        cluster.Advance(1.Seconds());
        metrics.Observe();

        Assert.That(ages, Is.EqualTo([7.0, 0.0]).Within(0.1));
    }

    [Test]
    public void A_reliable_sender_names_the_reader_that_slows_it_for_seconds([Values] bool key, [Values] bool links)
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = Joined(2, options => options with
        {
            LoggerFactory = log,
            Keyring = key ? new Keyring(new byte[32]) : null,
            AllowStreamPing = _ => links,
            Limits = new() { InboxDepth = 5 },
        });
        ReadSlowly(cluster, 20.Milliseconds());

        Send(cluster, count: 50, Delivery.Reliable);
        Assert.That(Lines(log, SlowedByReceiver), Is.Empty);

        Send(cluster, count: 200, Delivery.Reliable);
        Assert.That(Lines(log, SlowedByReceiver), Has.Length.EqualTo(1).And.All.Contains(cluster.Nodes[1].Name));
    }

    [Test]
    public void The_waits_of_a_sender_that_works_between_its_messages_add_up()
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = Joined(2, options => options with { LoggerFactory = log, Limits = new() { InboxDepth = 1 } });
        ReadSlowly(cluster, 2.Seconds());

        for (int i = 0; i < 7; i++)
        {
            Send(cluster, count: 1, Delivery.Reliable);
            cluster.Advance(1.Seconds());
        }

        Assert.That(Lines(log, SlowedByReceiver), Has.Length.EqualTo(1));
    }

    [Test]
    public void A_slow_network_is_not_reported_as_a_slow_reader()
    {
        using var log = new RecordedLog();
        using VirtualCluster cluster = Joined(2, options => options with { LoggerFactory = log });
        cluster.Read(cluster.Nodes[1]);
        cluster.Nodes[0].Transport.BytesPerSecond = 100_000;

        cluster.Send(cluster.Nodes[0], cluster.Nodes[1].Cluster.LocalMember, Noise(300_000), Delivery.Reliable);

        Assert.That(Lines(log, SlowedByReceiver), Is.Empty);
    }

    private static string[] Lines(RecordedLog log, int id) => [.. log.Entries.Where(entry => entry.Id == id).Select(entry => entry.Text)];

    private static void Send(VirtualCluster cluster, int count, Delivery delivery)
    {
        for (int i = 0; i < count; i++)
        {
            cluster.Send(cluster.Nodes[0], cluster.Nodes[1].Cluster.LocalMember, Bytes("work"), delivery);
        }
    }

    private static void ReadSlowly(VirtualCluster cluster, TimeSpan pause) => cluster.Simulator.Start(async () =>
    {
        await foreach (UserMessage message in cluster.Nodes[1].Cluster.ReceiveAsync())
        {
            await Task.Delay(pause, cluster.Simulator.Time);
        }
    });
}
