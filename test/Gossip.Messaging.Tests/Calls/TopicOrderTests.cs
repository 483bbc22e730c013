using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.Calls;

/// <summary>One thread publishes many messages, and awaits none before the next.</summary>
public sealed class TopicOrderTests : IDisposable
{
    private const int Count = 300;

    private readonly MessengerFixture _messengers = new(2, messengers: new() { MaximumQueuedBytes = 1 << 20, MaximumLogBytes = 0 });
    private readonly List<Received<byte[]>> _received;

    public TopicOrderTests()
    {
        _received = _messengers.Collect<byte[]>(1, "busy", "quiet");
        _messengers.Cluster.Network.Conditions = new() { Latency = LatencyDistribution.Constant(TimeSpan.FromMilliseconds(5)) };
    }

    [Test]
    public void The_messages_of_a_publisher_that_is_not_linked_yet_keep_their_order()
    {
        Messenger newcomer = _messengers.Start(_messengers.Cluster.Nodes[1]);

        _messengers.Cluster.Run(() => Task.WhenAll(Burst(newcomer)));

        Assert.That(Arrived(), Is.EqualTo(Enumerable.Range(0, Count)));
    }

    [Test]
    public void A_new_message_does_not_overtake_those_that_wait_for_room()
    {
        _messengers.Cluster.Run(async () =>
        {
            List<Task> calls = [.. Burst(_messengers[0])];
            Assert.That(calls[0].IsCompletedSuccessfully, "a call that need not wait takes effect before it returns");
            Assert.That(calls[^1].IsCompleted, Is.False);
            for (int i = 0; i < Count; i++)
            {
                await calls[i];
                calls.Add(PublishAsync(_messengers[0], Count + i));
            }

            await Task.WhenAll(calls);
        });

        Assert.That(Arrived(), Is.EqualTo(Enumerable.Range(0, 2 * Count)));
    }

    [Test]
    public void A_congested_topic_holds_up_no_other() => _messengers.Cluster.Run(async () =>
    {
        Task[] calls = Burst(_messengers[0]);

        await _messengers[0].PublishAsync("quiet", new byte[4]);

        Assert.That(calls.Count(call => call.IsCompleted), Is.LessThan(Count / 3));
    });

    [Test]
    public void A_cancelled_call_is_not_published_and_holds_up_no_later_one([Values(0, 1, 20)] int placeInQueue)
    {
        CancellationTokenSource[] sources = [.. Enumerable.Range(0, Count).Select(_ => new CancellationTokenSource())];
        int cancelled = 0;
        _messengers.Cluster.Run(async () =>
        {
            Task[] calls = [.. sources.Select((source, i) => PublishAsync(_messengers[0], i, source.Token))];
            cancelled = Array.FindIndex(calls, call => !call.IsCompleted) + placeInQueue;
            sources[cancelled].Cancel();
            await calls[^1];
            Assert.That(calls[cancelled].IsCanceled);
        });

        Assert.That(Arrived(), Is.EqualTo(Enumerable.Range(0, Count).Except([cancelled])));
    }

    [Test]
    public void A_flush_or_a_stop_includes_the_calls_that_wait([Values] bool stops) => _messengers.Cluster.Run(async () =>
    {
        Task[] calls = Burst(_messengers[0]);

        await (stops ? _messengers[0].DisposeAsync() : new ValueTask(_messengers[0].FlushAsync()));

        Assert.That(calls.Count(call => call.IsCompletedSuccessfully), Is.EqualTo(Count));
        Assert.That(_messengers[1].GetStatistics().Received, Is.EqualTo(Count));
    });

    [Test]
    public void Calls_that_wait_for_a_lost_machine_wait_for_one_second_together()
    {
        _messengers.Cluster.Nodes[1].Crash(CrashKind.MachineLost);
        TimeSpan began = _messengers.Cluster.Elapsed;

        _messengers.Cluster.Run(() => Task.WhenAll(Burst(_messengers[0])));

        Assert.That((_messengers.Cluster.Elapsed - began).TotalSeconds, Is.InRange(0.9, 1.5));
    }

    public void Dispose() => _messengers.Dispose();

    private static Task[] Burst(Messenger publisher) => [.. Enumerable.Range(0, Count).Select(number => PublishAsync(publisher, number))];

    private static async Task PublishAsync(Messenger publisher, int number, CancellationToken cancellationToken = default) =>
        await publisher.PublishAsync<byte[]>("busy", [.. BitConverter.GetBytes(number), .. new byte[10_000]], cancellationToken);

    private int[] Arrived()
    {
        _messengers.Advance(2);
        return [.. _received.Select(message => BitConverter.ToInt32(message.Message))];
    }
}
