using Gossip.Security;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using Gossip.UserMessages.Direct;
using Microsoft.Extensions.Logging;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.UserMessages.Direct;

/// <summary>An acknowledged connection passes to a call that waits. The first node sends.</summary>
[Category("Medium")]
[TestFixture(true)]
[TestFixture(false)]
[FixtureLifeCycle(LifeCycle.InstancePerTestCase)]
public sealed class ConnectionReuseTests(bool hasKey) : IDisposable
{
    /// <summary>Takes all slots of a connection limiter, so that one message is in flight.</summary>
    private static readonly byte[] s_filling = new byte[ConcurrencyLimit.Least * ConnectionLimiter.BytesPerSlot];
    private static readonly byte[] s_long = Noise(17_000);

    private readonly RecordedLog _log = new();

    public void Dispose() => _log.Dispose();

    [Test]
    public void A_burst_needs_few_connections_and_ends_without_a_word_in_the_log()
    {
        using VirtualCluster cluster = Start(new());
        List<UserMessage> received = cluster.Read(cluster.Nodes[1]);

        long connections = ConnectionsOf(cluster, count: 1000, s_long);

        Assert.That(connections, Is.InRange(ConcurrencyLimit.Least, ConcurrencyLimit.MostBytes / s_long.Length));
        cluster.Advance(30.Seconds());
        Assert.That(received.Skip(1).Count(message => message.Payload.Span.SequenceEqual(s_long)), Is.EqualTo(1000));
        Assert.That(_log.Entries.Where(entry => entry.Level >= LogLevel.Warning), Is.Empty);
    }

    [Test]
    public void No_connection_is_kept_after_a_burst()
    {
        using VirtualCluster cluster = Start(new());
        using var measured = MetricRecorder.OfMeter("Gossip", cluster.Nodes[1].Name);
        Task[] sends = Burst(cluster, 100, s_long);
        Assert.That(cluster.RunUntil(() => measured.Sum("gossip.stream.active") >= ConcurrencyLimit.Least, Enough));

        AssertAllSucceed(cluster, sends);
        cluster.Advance(30.Milliseconds());

        Assert.That(measured.Sum("gossip.stream.active"), Is.Zero);
    }

    [TestCase(5, 1024, 1)]
    [TestCase(4, 1024, 3)]
    [TestCase(2048, 5, 1)]
    [TestCase(2048, 4, 3)]
    public void A_connection_is_offered_only_below_a_quarter_of_both_limits(int streams, int ofOneSource, int connections)
    {
        using VirtualCluster cluster = Start(new() { MaximumStreams = streams, MaximumStreamsOfOneSource = ofOneSource });

        Assert.That(ConnectionsOf(cluster, count: 3, s_filling), Is.EqualTo(connections));
    }

    [Test]
    public void A_connection_is_not_offered_when_it_is_older_than_the_stream_timeout()
    {
        // Each message takes a second, so the tenth and the twentieth are the last of their connections.
        using VirtualCluster cluster = Start(new());
        cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(500.Milliseconds()) };
        cluster.Read(cluster.Nodes[1]);

        Assert.That(ConnectionsOf(cluster, count: 25, s_filling), Is.EqualTo(3));
    }

    [Test]
    public void A_cancelled_call_ends_only_its_own_connection()
    {
        using VirtualCluster cluster = Start(new());
        using var cancellation = new CancellationTokenSource();
        Task[] earlier = Burst(cluster, ConcurrencyLimit.Least, s_long);
        Task[] cancelled = Burst(cluster, 1, s_long, cancellation.Token);
        Task[] later = Burst(cluster, 100, s_long);
        AssertAllSucceed(cluster, earlier);
        cluster.Advance(1.Milliseconds());

        cancellation.Cancel();

        AssertAllSucceed(cluster, later);
        Assert.That(cancelled[0].Status, Is.EqualTo(TaskStatus.Canceled));
    }

    [Test]
    public void A_slow_message_arrives_although_thousands_overtake_it()
    {
        using VirtualCluster cluster = Start(new());
        cluster.Read(cluster.Nodes[1]);
        Task[] slow = Burst(cluster, 1, Noise(8 << 20));

        AssertAllSucceed(cluster, Burst(cluster, 9000, [1]));

        Assert.That(slow[0].IsCompleted, Is.False);
        AssertAllSucceed(cluster, slow);
    }

    private static long ConnectionsOf(VirtualCluster cluster, int count, byte[] message)
    {
        long before = cluster.Network.Statistics.Connections;
        AssertAllSucceed(cluster, Burst(cluster, count, message));
        return cluster.Network.Statistics.Connections - before;
    }

    private static Task[] Burst(VirtualCluster cluster, int count, byte[] message, CancellationToken token = default)
    {
        Member receiver = cluster.Nodes[1].Cluster.LocalMember;
        return [.. Enumerable.Range(0, count).Select(_ => cluster.Nodes[0].Cluster.SendAsync(receiver, message, Delivery.Reliable, token))];
    }

    private static void AssertAllSucceed(VirtualCluster cluster, Task[] sends)
    {
        Assert.That(cluster.RunUntil(() => sends[^1].IsCompleted && Array.TrueForAll(sends, send => send.IsCompleted), Enough));
        Assert.That(sends.Select(send => send.Exception?.InnerException).OfType<Exception>(), Is.Empty);
    }

    /// <summary>Two members with a label that open no connection by themselves. The sender has asked the receiver what it needs.</summary>
    private VirtualCluster Start(GossipLimits limits)
    {
        var cluster = new VirtualCluster(seed: 1);
        for (int node = 0; node < 2; node++)
        {
            cluster.AddNode($"node-{Guid.NewGuid():N}", options => options with
            {
                Keyring = hasKey ? new Keyring(new byte[32]) : null,
                Label = "shop",
                Limits = limits,
                LoggerFactory = _log,
                PushPullInterval = TimeSpan.Zero,
                ProbeInterval = TimeSpan.Zero,
                Rules = options.Rules with { DetectCrashes = false },
            });
        }

        cluster.JoinAll();
        cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(20.Milliseconds()) };
        AssertAllSucceed(cluster, Burst(cluster, 1, [1]));
        cluster.Advance(1.Seconds());
        return cluster;
    }
}
