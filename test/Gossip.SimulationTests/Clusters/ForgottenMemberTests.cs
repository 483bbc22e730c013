using System.Net;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;
using Gossip.SimulationTests.Exploration;
using Gossip.SimulationTests.UserMessages;

namespace Gossip.SimulationTests.Clusters;

/// <summary>News comes of a member that a node has seen fail, and has forgotten since.</summary>
public sealed class ForgottenMemberTests
{
    [Test]
    [Category("Medium")]
    public void A_node_that_was_cut_off_revives_no_member_that_crashed_meanwhile([Range(1, 3)] int seed)
    {
        using var cluster = VirtualCluster.Start(40, seed);
        cluster.Advance(20.Seconds());
        VirtualNode[] ended = [.. cluster.Nodes.TakeLast(5)];
        using (cluster.Network.Divide([cluster.Nodes[1].Transport]))
        {
            Array.ForEach(ended, node => node.Crash(CrashKind.ProcessLost));
            cluster.Advance(100.Seconds());
        }

        cluster.Advance(45.Seconds());

        Assert.That(cluster.AllAgree(), $"seed {seed}");
        Assert.That(from node in cluster.RunningNodes from dead in ended select Joins(node, dead), Has.All.EqualTo(1), $"seed {seed}");
    }

    [Test]
    public void An_old_table_revives_no_member_whichever_node_begins_the_exchange([Values] bool staleNodeDials)
    {
        using VirtualCluster cluster = AfterFailures(survivors: 3, failed: 1, out Member[] old);
        VirtualNode stale = cluster.AddNode("stale", options => options with { KnownMembers = old });

        cluster.Run(() => staleNodeDials ? stale.JoinAsync(cluster.Nodes[0]) : cluster.Nodes[0].JoinAsync(stale));
        cluster.Advance(2.Seconds());

        Assert.That(cluster.Nodes.Take(3).Select(node => Joins(node, cluster.Nodes[3])), Has.All.EqualTo(1));
        Assert.That(cluster.AllAgree(), "the stale node has been told");
    }

    [Test]
    public void An_old_packet_revives_no_member()
    {
        using VirtualCluster cluster = AfterFailures(survivors: 3, failed: 1, out _);
        VirtualNode dead = cluster.Nodes[3];

        cluster.Stranger().TrySendPacket(Messages.Alive(dead.Name, dead.EndPoint, 5), new NodeAddress("", cluster.Nodes[0].EndPoint));
        cluster.Advance(5.Seconds());

        Assert.That(cluster.RunningNodes.Select(node => Joins(node, dead)), Has.All.EqualTo(1));
    }

    [Test]
    [Category("Medium")]
    public void Hundreds_of_doubted_members_do_not_delay_the_answer_to_a_push_pull()
    {
        Member[] gone =
        [
            .. Enumerable.Range(0, 300).Select(i =>
                Member.AtStart(
                    GossipOptions.Lan(), $"gone-{i}", new IPEndPoint(new IPAddress([10, 9, (byte)(i / 256), (byte)i]), 7946), default)),
        ];
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode seed = cluster.AddNode("seed", options => options with
        {
            KnownMembers = [.. gone.Select(member => member.With(MemberState.Failed, incarnation: 1, options.TimeProvider))],
        });
        cluster.Advance(60.Seconds());
        VirtualNode stale = cluster.AddNode("stale", options => options with { KnownMembers = gone });
        TimeSpan started = cluster.Elapsed;

        cluster.Run(() => stale.JoinAsync(seed));

        Assert.That(cluster.Elapsed - started, Is.LessThan(TimeSpan.FromMilliseconds(10)));
        cluster.Advance(10.Seconds());
        Assert.That(seed.Events.OfType<MemberJoined>().Select(joined => joined.Member.Name), Is.EquivalentTo(["seed", "stale"]));
    }

    [Test]
    public void A_member_that_runs_again_under_its_name_is_known_to_all_within_milliseconds([Values] bool elsewhere)
    {
        using VirtualCluster cluster = AfterFailures(survivors: 8, failed: 1, out _);
        VirtualNode back = elsewhere ? cluster.RestartElsewhere(cluster.Nodes[^1]) : cluster.Restart(cluster.Nodes[^1]);

        cluster.Run(() => back.JoinAsync(cluster.Nodes[0]));

        Assert.That(cluster.Nodes[0].Sees(back), "the sender of a state is not asked");
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMilliseconds(20)));
    }

    [Test]
    public void The_sender_of_an_old_table_joins_without_being_asked([Values] bool staleNodeDials)
    {
        using VirtualCluster cluster = AfterFailures(survivors: 1, failed: 3, out Member[] old);
        VirtualNode survivor = cluster.Nodes[0], former = cluster.Nodes[1];
        VirtualNode back = cluster.AddNode(former.Name, options => options with { KnownMembers = old }, former.EndPoint);
        cluster.Network.Conditions = new LinkConditions { PacketLoss = 1 };

        cluster.Run(() => staleNodeDials ? back.JoinAsync(survivor) : survivor.JoinAsync(back));

        Assert.That(survivor.Cluster.Members.Select(member => member.Name), Is.EquivalentTo([survivor.Name, back.Name]));
    }

    [Test]
    [Category("Long")]
    public void Two_large_sides_that_have_forgotten_each_other_unite_with_one_join()
    {
        using var cluster = new VirtualCluster(seed: 1, GossipOptions.Lan() with { HealInterval = TimeSpan.Zero }) { KeepsEvents = false };
        Assert.That(cluster.AddAcquainted([.. Enumerable.Range(0, 80).Select(i => $"node-{i}")]).Count(), Is.EqualTo(80));
        cluster.Advance(5.Seconds());
        using (cluster.Network.Divide(cluster.Nodes.Take(40).Select(node => node.Transport)))
        {
            cluster.Advance(120.Seconds());
        }

        Assert.That(cluster.Nodes.Select(node => node.Cluster.Members.KnownCount), Has.All.EqualTo(40));
        cluster.Run(() => cluster.Nodes[0].JoinAsync(cluster.Nodes[^1]));

        Assert.That(cluster.RunUntil(cluster.AllAgree, 3.Seconds()));
    }

    private static int Joins(VirtualNode observer, VirtualNode member) =>
        observer.Events.OfType<MemberJoined>().Count(joined => joined.Member.Name == member.Name);

    /// <summary>Starts a cluster, ends its last nodes, and waits until they are forgotten. Nodes do not look for them.</summary>
    private static VirtualCluster AfterFailures(int survivors, int failed, out Member[] old)
    {
        var cluster = VirtualCluster.Start(survivors + failed, seed: 1, GossipOptions.Lan() with { HealInterval = TimeSpan.Zero });
        cluster.Advance(5.Seconds());
        old = [.. cluster.Nodes[0].Cluster.Members];
        Array.ForEach([.. cluster.Nodes.TakeLast(failed)], node => node.Crash(CrashKind.ProcessLost));
        cluster.Advance(90.Seconds());
        Assert.That(cluster.Nodes[0].Cluster.Members.KnownCount, Is.EqualTo(survivors));
        return cluster;
    }
}
