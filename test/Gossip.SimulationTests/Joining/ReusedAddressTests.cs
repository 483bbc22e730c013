using System.Net;
using Gossip.Joining;
using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.SimulationTests.Joining;

/// <summary>The address of a seed passes to another node: of the same cluster, or of another one without a label.</summary>
public sealed class ReusedAddressTests
{
    private static readonly TimeSpan Enough = TimeSpan.FromMinutes(5);

    [Test]
    [Category("Long")]
    public void Clusters_stay_apart_when_an_address_passes_from_one_to_the_other([Values(1, 2, 3)] int seed)
    {
        using var cluster = new VirtualCluster(seed);
        VirtualNode[] orders = [.. Enumerable.Range(0, 4).Select(i => cluster.AddNode($"orders-{i}"))];
        cluster.JoinAll(orders[0]);
        orders[0].Leave();
        cluster.Advance(Enough);

        VirtualNode[] billing = [cluster.AddNode("billing-0", endPoint: orders[0].EndPoint), cluster.AddNode("billing-1")];
        cluster.Run(() => billing[1].JoinAsync(billing[0]));
        cluster.Advance(TimeSpan.FromHours(3));

        Assert.That((orders[1].Cluster.AliveCount, billing[0].Cluster.AliveCount), Is.EqualTo((3, 2)), $"seed {seed}");
    }

    [Test]
    [Category("Long")]
    public void An_address_that_never_answered_a_join_is_forgotten_like_a_lost_member()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode[] orders = [.. Enumerable.Range(0, 2).Select(i => cluster.AddNode($"orders-{i}"))];
        VirtualNode gone = cluster.AddNode("gone");
        gone.Crash();
        cluster.Run(() => orders[0].Cluster.JoinAsync([$"{orders[1].EndPoint}", $"{gone.EndPoint}"]));
        cluster.Advance(GossipOptions.Lan().Limits.RememberLostMembers + TimeSpan.FromHours(1));

        VirtualNode stranger = cluster.AddNode("billing-0", endPoint: gone.EndPoint);
        cluster.Advance(TimeSpan.FromHours(1));

        Assert.That((orders[0].Cluster.AliveCount, stranger.Cluster.AliveCount), Is.EqualTo((2, 1)));
    }

    [Test]
    [FewSeeds]
    [Category("Medium")]
    public void A_seed_that_was_down_stands_for_the_node_that_came_up_there([Values(1, 2, 3)] int seed)
    {
        using var cluster = new VirtualCluster(seed);
        VirtualNode first = cluster.AddNode("orders-0"), late = cluster.AddNode("orders-1"), node = cluster.AddNode("orders-2");
        late.Crash(CrashKind.ProcessLost);
        cluster.Run(() => node.Cluster.JoinAsync([$"{first.EndPoint}", $"{late.EndPoint}"]));
        late = cluster.Restart(late);
        cluster.Run(() => late.JoinAsync(first));
        cluster.Advance(Enough);
        late.Leave();
        cluster.Advance(Enough);

        VirtualNode stranger = cluster.AddNode("billing-0", endPoint: late.EndPoint);
        cluster.Advance(TimeSpan.FromHours(3));

        Assert.That((node.Cluster.AliveCount, stranger.Cluster.AliveCount), Is.EqualTo((2, 1)), $"seed {seed}");
    }

    [Test]
    [FewSeeds]
    public void A_node_that_was_cut_off_finds_the_nodes_that_have_replaced_its_members([Values(1, 2, 3)] int seed, [Values("", "shop")] string label)
    {
        using var cluster = new VirtualCluster(seed, GossipOptions.Lan() with { Label = label });
        VirtualNode[] pods = [.. Enumerable.Range(0, 3).Select(i => cluster.AddNode($"pod-a{i}"))];
        VirtualNode worker = cluster.AddNode("worker");
        string[] seeds = [.. pods.Select(pod => $"{pod.EndPoint}")];
        cluster.Run(() => Task.WhenAll(pods.Append(worker).Select(node => node.Cluster.JoinAsync(seeds))));
        cluster.Advance(Enough);
        using (cluster.Network.Divide([worker.Transport]))
        {
            cluster.Advance(Enough);
            for (int i = 0; i < pods.Length; i++)
            {
                pods[i].Leave();
                pods[i] = cluster.AddNode($"pod-b{i}", endPoint: pods[i].EndPoint);
                cluster.Run(() => pods[i].Cluster.JoinAsync(seeds));
                cluster.Advance(Enough);
            }
        }

        Assert.That(cluster.RunUntil(cluster.AllAgree, 2 * Enough), $"seed {seed}");
    }

    [Test]
    [Category("Long")]
    public void A_seed_of_a_join_is_found_again_however_long_ago_the_join_was([Values("", "shop")] string label, [Values] bool isName)
    {
        VirtualNode? first = null;
        using var cluster = new VirtualCluster(seed: 1, GossipOptions.Lan() with
        {
            Label = label,
            Limits = new() { RememberLostMembers = TimeSpan.FromHours(1) },
            ResolveSeed = (_, _) => Task.FromResult(new ResolvedSeed([new SeedTarget(new NodeAddress("", first!.EndPoint))], [])),
        });
        first = cluster.AddNode("first");
        VirtualNode[] others = [cluster.AddNode(), cluster.AddNode()];
        string seed = isName ? "first.example.com" : $"{first.EndPoint}";
        cluster.Run(() => Task.WhenAll(others.Select(node => node.Cluster.JoinAsync([seed]))));
        cluster.Advance(TimeSpan.FromHours(3));
        first.Leave();
        cluster.Advance(Enough);

        first = cluster.Restart(first);

        Assert.That(cluster.RunUntil(cluster.AllAgree, 2 * Enough));
    }

    [Test]
    [FewSeeds]
    public void A_node_left_alone_by_a_goodbye_joins_no_other_cluster_at_that_address([Values(1, 2, 3)] int seed)
    {
        using var cluster = new VirtualCluster(seed);
        VirtualNode gone = cluster.AddNode("orders-0"), node = cluster.AddNode("orders-1");
        cluster.Run(() => node.JoinAsync(gone));
        cluster.Advance(Enough);
        gone.Leave();
        cluster.Advance(Enough);

        cluster.AddNode("billing-0", endPoint: gone.EndPoint);
        cluster.Advance(TimeSpan.FromHours(1));

        Assert.That(node.Cluster.AliveCount, Is.EqualTo(1), $"seed {seed}");
    }

    [Test]
    [FewSeeds]
    public void A_seed_that_left_and_is_back_alone_is_found_by_its_name([Values(1, 2, 3)] int seed)
    {
        using var cluster = VirtualCluster.Start(4, seed);
        VirtualNode first = cluster.Nodes[0];
        first.Leave();
        cluster.Advance(Enough);

        cluster.Restart(first);

        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough), $"seed {seed}");
    }

    [Test]
    [FewSeeds]
    public void A_configured_address_joins_any_node_that_listens_there([Values(1, 2, 3)] int seed)
    {
        using var cluster = new VirtualCluster(seed);
        IPEndPoint address = cluster.Network.NextFreeEndPoint();
        VirtualNode[] nodes = [.. Enumerable.Range(0, 3).Select(_ => cluster.AddNode(configure: options => options with { Seeds = [$"{address}"] }))];
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        nodes[0].Leave();
        cluster.Advance(Enough);

        cluster.AddNode("of a new name", endPoint: address);

        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough), $"seed {seed}");
    }

    [Test]
    public void Two_merged_clusters_are_warned_about_unless_they_have_a_label([Values("", "orders")] string label)
    {
        using var log = new RecordedLog();
        using var cluster = new VirtualCluster(seed: 1, GossipOptions.Lan() with { Label = label });
        IPEndPoint address = cluster.Network.NextFreeEndPoint();
        VirtualNode[] orders = [.. Enumerable.Range(0, 3).Select(i => cluster.AddNode($"orders-{i}", options => options with
        {
            Seeds = [$"{address}"],
            LoggerFactory = i == 2 ? log : options.LoggerFactory,
        }))];
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        orders[1].Leave();
        orders[0].Leave();
        VirtualNode company = cluster.AddNode("orders-3");
        cluster.Run(() => company.JoinAsync(orders[2]));
        cluster.Advance(Enough);
        Assert.That(Warnings(), Is.Empty);

        VirtualNode[] billing = [cluster.AddNode("billing-0"), cluster.AddNode("billing-1", endPoint: address)];
        cluster.Run(() => billing[0].JoinAsync(billing[1]));
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));

        Assert.That(Warnings(), label.Length > 0 ? Is.Empty : Is.EqualTo(
            new[] { $"Seed {address} brought in 2 members that this node did not know. If they belong to another cluster, give each cluster its own name (ClusterName or Label)" }));

        string[] Warnings() => [.. log.Lines.Where(line => line.Contains("did not know", StringComparison.Ordinal))];
    }

    [Test]
    public void A_seed_with_a_name_stands_for_that_node_alone()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode billing = cluster.AddNode("billing-0");
        VirtualNode orders = cluster.AddNode("orders-0", options => options with { Seeds = [$"orders-1/{billing.EndPoint}"] });
        cluster.Advance(Enough);

        Assert.That(
            () => cluster.Run(() => orders.Cluster.JoinAsync([$"orders-1/{billing.EndPoint}"])),
            Throws.InstanceOf<JoinFailedException>().With.Message.Contains("'billing-0'"));
        Assert.That((orders.Cluster.AliveCount, billing.Cluster.AliveCount), Is.EqualTo((1, 1)));
        Assert.That(cluster.Run(() => orders.Cluster.JoinAsync([$"billing-0/{billing.EndPoint}"])).Contacted, Is.EqualTo(1));
    }

    [Test]
    public void Another_node_at_a_seeds_address_is_a_warning_only_if_that_lasts()
    {
        using var log = new RecordedLog();
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode replacement = cluster.AddNode("orders-2");
        cluster.AddNode("orders-0", options => options with { Seeds = [$"orders-1/{replacement.EndPoint}"], LoggerFactory = log });

        cluster.Advance(TimeSpan.FromSeconds(15));
        Assert.That(log.Entries.Select(entry => entry.Id), Has.None.EqualTo(40));

        cluster.Advance(Enough);
        Assert.That(log.Entries.Where(entry => entry.Id == 40).Select(entry => entry.Text), Has.Some.Contains("'orders-2'"));
    }

    [Test]
    public void Healing_does_not_warn_of_a_crashed_seed_whose_address_is_reused()
    {
        using var log = new RecordedLog();
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode crashed = cluster.AddNode("orders-0"), other = cluster.AddNode("orders-1");
        cluster.Run(() => other.JoinAsync(crashed));
        cluster.AddNode("orders-2", options => options with { Seeds = [$"orders-0/{crashed.EndPoint}"], LoggerFactory = log });
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        crashed.Crash(CrashKind.ProcessLost);
        cluster.Advance(TimeSpan.FromSeconds(10));

        cluster.AddNode("orders-3", endPoint: crashed.EndPoint);
        cluster.Advance(Enough);

        Assert.That(log.Lines, Has.None.Contains("is 'orders-3', not 'orders-0'"));
    }

    [Test]
    [FewSeeds]
    public void A_name_stands_for_the_nodes_that_it_leads_to_now([Values(1, 2, 3)] int seed)
    {
        using var cluster = new VirtualCluster(seed);
        VirtualNode present = cluster.AddNode("pod-a");
        VirtualNode[] others = [.. Enumerable.Range(0, 2).Select(_ => cluster.AddNode(configure: options => options with { ResolveSeed = ResolveAsync }))];
        cluster.Run(() => Task.WhenAll(others.Select(node => node.Cluster.JoinAsync(["orders.default.svc"]))));
        present.Leave();
        cluster.Advance(Enough);

        present = cluster.AddNode("pod-b");

        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough), $"seed {seed}");

        Task<ResolvedSeed> ResolveAsync(SeedAddress seed, CancellationToken cancellationToken) =>
            Task.FromResult(new ResolvedSeed([new SeedTarget(new NodeAddress("", present.EndPoint))], []));
    }
}
