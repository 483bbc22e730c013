using Gossip.Simulation;

namespace Gossip.Tests.Documentation.Samples;

/// <summary>The sample of docs/cluster/failure-detection.md.</summary>
public sealed class SuspectSamples
{
    #region routing around suspects
    public static Member? ChooseWorker(Cluster cluster)
    {
        Member[] workers = [.. cluster.Members.Where(member => member.Tags.GetValueOrDefault("role") == "worker")];
        Member[] unsuspected = [.. workers.Where(member => member.State == MemberState.Alive)];

        // If all are suspected, the fault may be this node's own, so try one anyway.
        Member[] choices = unsuspected.Length > 0 ? unsuspected : workers;
        return choices.Length > 0 ? choices[Random.Shared.Next(choices.Length)] : null;
    }
    #endregion

    [Test]
    public void A_suspect_is_chosen_only_if_there_is_no_other_worker([Values(1, 2)] int workers)
    {
        using var cluster = new VirtualCluster(seed: 1, GossipOptions.Lan());
        VirtualNode caller = cluster.AddNode("caller");
        VirtualNode[] nodes = [.. Enumerable.Range(0, workers).Select(number => AddWorker(cluster, $"worker-{number}", caller))];
        Assert.That(cluster.RunUntil(() => caller.Cluster.AliveCount == workers + 1, TimeSpan.FromMinutes(1)), Is.True);

        nodes[0].Crash();
        Assert.That(cluster.RunUntil(() => caller.StateOf(nodes[0]) == MemberState.Suspect, TimeSpan.FromMinutes(1)), Is.True);

        Assert.That(Enumerable.Range(0, 20).Select(_ => ChooseWorker(caller.Cluster)?.Name), Is.All.EqualTo(nodes[^1].Name));
    }

    private static VirtualNode AddWorker(VirtualCluster cluster, string name, VirtualNode seed) => cluster.AddNode(
        name, options => options with { Tags = new Dictionary<string, string> { ["role"] = "worker" }, Seeds = [$"{seed.EndPoint}"] });
}
