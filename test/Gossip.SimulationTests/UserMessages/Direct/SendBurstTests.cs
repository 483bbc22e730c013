using Gossip.Security;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using Gossip.UserMessages.Direct;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.UserMessages.Direct;

/// <summary>Many reliable sends that are open together. An address without a name has no link.</summary>
[TestFixture(true, true)]
[TestFixture(true, false)]
[TestFixture(false, true)]
[TestFixture(false, false)]
public sealed class SendBurstTests(bool isLinked, bool hasKey)
{
    private const int Count = 400;

    /// <summary>With messages of this length, a burst does not fit into the window of a link.</summary>
    private const int BeyondWindow = 4000;

    [Test]
    public void Each_message_of_a_burst_arrives_once([Values(4, 2000, 17_000)] int length)
    {
        using VirtualCluster cluster = Start(new() { MaximumStreams = 4 * ConcurrencyLimit.Least });
        List<UserMessage> received = cluster.Read(cluster.Nodes[1]);
        long before = cluster.Network.Statistics.Connections;

        Task[] sends = Burst(cluster, Count, length);

        AssertAllSucceed(cluster, sends);
        Assert.That(received.Select(NumberOf).Order(), Is.EqualTo(Enumerable.Range(0, Count)));
        long connections = cluster.Network.Statistics.Connections - before;
        Assert.That(connections, isLinked && length < 16_384 ? Is.Zero : Is.InRange(ConcurrencyLimit.Least, 3 * ConcurrencyLimit.Least));
    }

    [Test]
    public void A_burst_waits_for_a_reader_that_takes_one_message_a_second([Values(10, 40)] int count, [Values(0, 16)] int longOnes)
    {
        using VirtualCluster cluster = Start(new() { InboxDepth = 1 });
        var received = new List<int>();
        cluster.Simulator.Start(async () =>
        {
            await foreach (UserMessage message in cluster.Nodes[1].Cluster.ReceiveAsync())
            {
                received.Add(NumberOf(message));
                await Task.Delay(1.Seconds(), cluster.Simulator.Time);
            }
        });

        AssertAllSucceed(cluster, [.. Burst(cluster, count), .. Burst(cluster, longOnes, length: 17_000)]);

        cluster.Advance(5.Seconds());
        Assert.That(received.Order(), Is.EqualTo(Enumerable.Range(0, count).Concat(Enumerable.Range(0, longOnes)).Order()));
    }

    [Test]
    public void A_burst_outlasts_a_short_pause_of_the_receiver()
    {
        using VirtualCluster cluster = Start();
        List<UserMessage> received = cluster.Read(cluster.Nodes[1]);
        Task[] sends = Burst(cluster, Count, BeyondWindow);
        Assert.That(cluster.RunUntil(() => received.Count > 0, Enough));

        cluster.Nodes[1].Pause();
        cluster.Advance(2.Seconds());
        Assert.That(received, Has.Count.LessThan(Count));
        cluster.Nodes[1].Resume();

        AssertAllSucceed(cluster, sends);
        Assert.That(received.Select(NumberOf).Order(), Is.EqualTo(Enumerable.Range(0, Count)));
    }

    [Test]
    public void All_calls_fail_together_when_the_inbox_stays_full()
    {
        using VirtualCluster cluster = Start(new() { InboxDepth = 50 });

        Task[] sends = Burst(cluster, Count);

        cluster.Advance(4.Seconds());
        Assert.That(sends.Count(send => send.IsCompleted), Is.EqualTo(50));
        cluster.Advance(2.Seconds());
        Assert.That(Failures(sends), Has.Length.EqualTo(Count - 50).And.All.Message.Contains("too many messages are waiting"));
    }

    [TestCase(CrashKind.MachineLost, 12)]
    [TestCase(CrashKind.ProcessLost, 2)]
    public void All_calls_fail_together_when_the_receiver_ends(CrashKind kind, int seconds)
    {
        using VirtualCluster cluster = Start();
        Task[] sends = Burst(cluster, Count, BeyondWindow);
        Assert.That(cluster.RunUntil(() => sends[0].IsCompleted, Enough));

        cluster.Nodes[1].Crash(kind);
        cluster.Advance(seconds.Seconds());

        Assert.That(sends.Count(send => !send.IsCompleted), Is.Zero);
        Assert.That(Failures(sends), Is.Not.Empty.And.All.TypeOf<DeliveryFailedException>());
    }

    [Test]
    public void Long_messages_to_a_silent_node_fail_together_and_delay_no_other()
    {
        using VirtualCluster cluster = Start();
        cluster.Nodes[1].Crash();
        byte[] longest = new byte[20 << 20];
        Task[] stuck = [.. Enumerable.Range(0, 20).Select(_ => Send(cluster, longest)), .. Burst(cluster, Count)];

        Task[] others = [.. Enumerable.Range(1, 40).Select(i => Send(cluster, new byte[i * 1000], to: 2))];

        cluster.Advance(2.Seconds());
        Assert.That(others.Select(send => send.Status), Is.All.EqualTo(TaskStatus.RanToCompletion));
        cluster.Advance(10.Seconds());
        Assert.That(Failures(stuck), Has.Length.EqualTo(stuck.Length));
    }

    [Test]
    public void A_short_message_does_not_wait_behind_long_ones()
    {
        using VirtualCluster cluster = Start();
        Task[] longOnes = Burst(cluster, 100, length: 17_000);

        AssertAllSucceed(cluster, Burst(cluster, 1));

        Assert.That(longOnes.Count(send => send.IsCompleted), Is.LessThanOrEqualTo(ConcurrencyLimit.Least));
    }

    [Test]
    public void Cancelled_calls_end_immediately_and_hold_up_no_other()
    {
        using VirtualCluster cluster = Start();
        using var cancellation = new CancellationTokenSource();
        List<UserMessage> received = cluster.Read(cluster.Nodes[1]);
        Task[] cancelled = Burst(cluster, Count, cancellationToken: cancellation.Token);
        Task[] later = Burst(cluster, Count);
        cluster.Advance(1.Milliseconds());

        cancellation.Cancel();
        cluster.Advance(1.Milliseconds());

        Assert.That(cancelled.Select(send => send.Status), Is.All.EqualTo(TaskStatus.Canceled));
        AssertAllSucceed(cluster, later);
        Assert.That(received, Has.Count.EqualTo(Count));
    }

    [Test]
    public void Waiting_calls_end_at_a_shutdown()
    {
        using VirtualCluster cluster = Start();
        Task[] sends = Burst(cluster, Count);
        cluster.Advance(1.Milliseconds());

        cluster.Run(cluster.Nodes[0].Cluster.ShutdownAsync);
        cluster.Advance(1.Milliseconds());

        Assert.That(Failures(sends), Has.Length.EqualTo(Count).And.All.TypeOf<ObjectDisposedException>());
    }

    private static int NumberOf(UserMessage message) => BitConverter.ToInt32(message.Payload.Span);

    private static Exception[] Failures(Task[] sends) => [.. sends.Select(send => send.Exception?.InnerException).OfType<Exception>()];

    private static void AssertAllSucceed(VirtualCluster cluster, Task[] sends)
    {
        Assert.That(cluster.RunUntil(() => sends.All(send => send.IsCompleted), Enough));
        Assert.That(Failures(sends), Is.Empty);
    }

    private VirtualCluster Start(GossipLimits? limits = null)
    {
        VirtualCluster cluster = Joined(3, options => options with
        {
            Keyring = hasKey ? new Keyring(new byte[32]) : null,
            Limits = limits ?? new(),
            EnableCompression = false,
            PushPullInterval = TimeSpan.Zero,
        });
        cluster.Network.Conditions = new LinkConditions { Latency = LatencyDistribution.Constant(20.Milliseconds()) };
        cluster.Advance(10.Seconds());
        return cluster;
    }

    private Task[] Burst(VirtualCluster cluster, int count, int length = 4, CancellationToken cancellationToken = default) =>
    [
        .. Enumerable.Range(0, count)
            .Select(number => Send(cluster, [.. BitConverter.GetBytes(number), .. new byte[length - 4]], to: 1, cancellationToken)),
    ];

    private Task Send(VirtualCluster cluster, byte[] message, int to = 1, CancellationToken cancellationToken = default)
    {
        var address = new NodeAddress(isLinked ? cluster.Nodes[to].Name : "", cluster.Nodes[to].EndPoint);
        return cluster.Nodes[0].Cluster.SendAsync(address, message, Delivery.Reliable, cancellationToken);
    }
}
