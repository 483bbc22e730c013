using Gossip.Simulation;

namespace Gossip.Messaging.Tests.Wiring;

/// <summary>A test starts the loops of its application as production does, outside the simulation.</summary>
public sealed class TestThreadLoopTests
{
    [Test]
    public void A_loop_over_a_messenger_runs_in_the_simulation([Values("topic", "map", "shards")] string stream)
    {
        using var cluster = VirtualCluster.Start(2, seed: 1);
        Messenger[] messengers = [.. cluster.Nodes.Select(node => cluster.Run(() => Task.FromResult(Messenger.Start(node.Cluster))))];
        cluster.Advance(TimeSpan.FromSeconds(2));
        List<int> threads = [];

        Task loop = stream switch
        {
            "topic" => ReadAsync(messengers[1].Topic<string>("orders").SubscribeAsync(), threads),
            "map" => ReadAsync(messengers[1].Map<string>("orders").WatchAsync(), threads),
            _ => ReadAsync(messengers[1].Shards("orders", count: 2).WatchAsync(), threads),
        };
        cluster.Advance(TimeSpan.FromSeconds(2));
        cluster.Run(async () =>
        {
            await messengers[0].PublishAsync("orders", "placed");
            await messengers[0].Map<string>("orders").SetAsync("first", "placed");
        });
        cluster.Advance(TimeSpan.FromSeconds(30));

        Assert.That(threads, Is.Not.Empty.And.All.EqualTo(Environment.CurrentManagedThreadId));
        Assert.That(loop.IsCompleted, Is.False);
    }

    private static async Task ReadAsync<T>(IAsyncEnumerable<T> stream, List<int> threads)
    {
        await foreach (T _ in stream)
        {
            threads.Add(Environment.CurrentManagedThreadId);
        }
    }
}
