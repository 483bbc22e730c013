using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.SimulationTests.Clusters;

/// <summary>Nodes that leave, crash or restart while other news of them, or of others, is still on its way.</summary>
[Category("Medium")]
public sealed class UntimelyEndTests
{
    [Test]
    public void A_node_that_leaves_soon_after_its_join_does_not_fail([Values(0, 50)] int ms) => Never(20, (cluster, all) =>
    {
        VirtualNode job = cluster.AddNode("job");
        cluster.Run(() => job.JoinAsync(all[0]));
        cluster.Advance(Ms(ms));
        Assert.That(cluster.Run(() => job.Cluster.LeaveAsync()));
        job.Leave();
        cluster.Advance(Ms(20_000));
        return Failures(cluster);
    });

    [Test]
    public void A_process_back_within_a_raised_restart_time_does_not_fail([Values(5000, 9500)] int ms) => Never(5, (cluster, all) =>
    {
        all[1].Crash(CrashKind.ProcessLost);
        cluster.Advance(Ms(ms));
        VirtualNode back = cluster.Restart(all[1]);
        cluster.Run(() => back.JoinAsync(all[0]));
        cluster.Advance(Ms(30_000));
        return Failures(cluster);
    }, GossipOptions.Lan() with { Limits = new() { RestartTime = Ms(10_000) } });

    [Test]
    public void A_first_node_without_seeds_back_within_the_restart_time_does_not_fail([Values(300, 10_000)] int restart) => Never(5, (cluster, all) =>
    {
        all[0].Crash(CrashKind.ProcessLost);
        cluster.Advance(Ms(200));
        cluster.Restart(all[0]);
        cluster.Advance(Ms(30_000));
        return Failures(cluster);
    }, GossipOptions.Lan() with { Limits = new() { RestartTime = Ms(restart) } });

    [Test]
    public void A_crash_soon_after_an_update_is_known_within_a_second([Values(1, 100)] int ms) => Never(30, (cluster, all) =>
    {
        cluster.Run(() => all[1].Cluster.ChangeTagsAsync(tags => tags["load"] = "high"));
        cluster.Advance(Ms(ms));
        all[1].Crash(CrashKind.ProcessLost);
        return Late(cluster, all[1]);
    });

    [Test]
    public void No_member_fails_in_a_scale_down([Values(0, 50)] int ms) => Never(20, (cluster, all) =>
    {
        cluster.Run(() => Task.WhenAll(all[(all.Length / 5)..].Select(async (node, i) =>
        {
            await Task.Delay(Ms(i * ms), cluster.Simulator.Time);
            await node.LeaveAsync();
        })));
        cluster.Advance(Ms(90_000));
        return Failures(cluster);
    });

    [Test]
    public void A_whole_cluster_leaves_in_time([Values(10, 30)] int nodes) => Never(nodes, (cluster, all) =>
    {
        TimeSpan started = cluster.Elapsed;
        cluster.Run(() => Task.WhenAll(all.Select(node => node.LeaveAsync())));
        return (cluster.Elapsed - started).TotalSeconds is > 3 and var s ? s : 0;
    });

    [Test]
    public void A_node_that_left_and_still_runs_hears_goodbyes() => Never(20, (cluster, all) =>
    {
        cluster.Run(() => all[0].Cluster.LeaveAsync());
        cluster.Advance(Ms(3000));
        all[1].Leave();
        return Late(cluster, all[1]);
    });

    private static TimeSpan Ms(int ms) => TimeSpan.FromMilliseconds(ms);

    private static double Failures(VirtualCluster cluster) => cluster.RunningNodes.SelectMany(node => node.Events).OfType<MemberFailed>().Count();

    /// <summary>Returns the seconds until no node lists a member any more, if that takes more than one.</summary>
    private static double Late(VirtualCluster cluster, VirtualNode gone)
    {
        TimeSpan started = cluster.Elapsed;
        Assert.That(cluster.RunUntil(() => !cluster.RunningNodes.Any(node => node.Sees(gone)), Ms(120_000)));
        return (cluster.Elapsed - started).TotalSeconds is > 1 and var s ? s : 0;
    }

    /// <summary>Runs a scenario, which returns 0 if all went well, with several seeds.</summary>
    private static void Never(int nodes, Func<VirtualCluster, VirtualNode[], double> scenario, GossipOptions? options = null)
    {
        for (int seed = 1; seed <= 6; seed++)
        {
            using var cluster = VirtualCluster.Start(nodes, seed, options);
            cluster.Advance(Ms(15_000 + (37 * seed)));
            Assert.That(cluster.RunUntil(cluster.AllAgree, Ms(120_000)), $"seed {seed}");
            Assert.That(scenario(cluster, [.. cluster.Nodes]), Is.Zero, $"seed {seed}");
        }
    }
}
