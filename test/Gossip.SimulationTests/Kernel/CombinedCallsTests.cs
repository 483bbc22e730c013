using Gossip.Simulation;
using static Gossip.SimulationTests.UserMessages.MessagingFixture;

namespace Gossip.SimulationTests.Kernel;

/// <summary>A test can combine the tasks of a cluster without leaving the simulation.</summary>
public sealed class CombinedCallsTests
{
    private static readonly Dictionary<string, Func<Cluster, Member, Task>> s_calls = new()
    {
        ["broadcast"] = (node, _) => node.BroadcastAsync(Bytes("all")),
        ["enqueue"] = (node, _) => node.Broadcasts.Enqueue(Bytes("all")),
        ["send"] = (node, other) => node.SendAsync(other, Bytes("one"), Delivery.Reliable),
        ["ping"] = (node, other) => node.PingAsync(other),
        ["join"] = (node, other) => node.JoinAsync([$"{other.EndPoint}"]),
        ["tags"] = (node, _) => node.ChangeTagsAsync(tags => tags["a"] = "b"),
        ["leave"] = (node, _) => node.LeaveAsync(),
        ["completion"] = (node, _) => Task.WhenAll(node.ShutdownAsync(), node.Completion),
    };

    private static IEnumerable<string> Calls => s_calls.Keys;

    [Test]
    public void Two_calls_can_be_awaited_together([ValueSource(nameof(Calls))] string call)
    {
        using VirtualCluster cluster = Joined(3);
        Member other = cluster.Nodes[2].Cluster.LocalMember;

        Assert.DoesNotThrow(() => cluster.Run(async () =>
        {
            Task[] tasks = [.. cluster.Nodes.Take(2).Select(node => s_calls[call](node.Cluster, other))];
            await Task.WhenAny(tasks);
            await Task.WhenAll(tasks).WaitAsync(Enough, cluster.Simulator.Time);
        }));
    }
}
