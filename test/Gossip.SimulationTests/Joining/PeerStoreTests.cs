using System.Net;
using Gossip.Joining;
using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.SimulationTests.Joining;

/// <summary>Members remembered from one run of a node to the next.</summary>
public sealed class PeerStoreTests
{
    private static readonly TimeSpan Enough = TimeSpan.FromMinutes(2);

    [Test]
    [FewSeeds]
    [Category("Medium")]
    public void A_cluster_that_restarts_as_a_whole_reunites_without_seeds(
        [Values(true, false)] bool leaves, [Values(2, 12)] int nodes, [Values(1, 2, 3)] int seed)
    {
        using var cluster = new VirtualCluster(seed);
        AddRemembering(cluster, nodes);
        cluster.JoinAll();
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        cluster.Advance(TimeSpan.FromMinutes(1));

        VirtualNode[] stopped = [.. cluster.Nodes];
        Stop(cluster, stopped, leaves);
        cluster.Advance(TimeSpan.FromDays(30));
        foreach (VirtualNode node in stopped)
        {
            cluster.Restart(node);
        }

        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(1)), $"seed {seed}");
    }

    [Test]
    public void Another_node_at_the_address_of_a_remembered_peer_is_left_alone()
    {
        using var cluster = new VirtualCluster(seed: 1);
        MemoryPeerStore[] stores = AddRemembering(cluster, 2);
        cluster.JoinAll();
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        cluster.Advance(TimeSpan.FromMinutes(1));
        VirtualNode[] stopped = [.. cluster.Nodes];
        Stop(cluster, stopped, leaves: false);

        VirtualNode stranger = cluster.AddNode("stranger", endPoint: stopped[1].EndPoint);
        VirtualNode node = cluster.Restart(stopped[0]);
        cluster.Advance(TimeSpan.FromMinutes(30));

        Assert.That((stranger.Cluster.AliveCount, node.Cluster.AliveCount), Is.EqualTo((1, 1)));
        Assert.That(node.Cluster.JoinFailures.Single().Address, Is.EqualTo($"{stopped[1].Name}/{stopped[1].EndPoint}"));
        Assert.That(stores[0].Saved.Single().Name, Is.EqualTo(stopped[1].Name), "it may still come back");
    }

    [Test]
    [Category("Medium")]
    public void Peers_are_saved_at_most_once_an_interval_while_many_come()
    {
        using var cluster = new VirtualCluster(seed: 1);
        MemoryPeerStore store = AddRemembering(cluster, 1)[0];
        for (int i = 0; i < 60; i++)
        {
            VirtualNode node = cluster.AddNode();
            cluster.Run(() => node.JoinAsync(cluster.Nodes[0]));
            cluster.Advance(TimeSpan.FromSeconds(1));
        }

        cluster.Advance(TimeSpan.FromSeconds(20));

        Assert.That(store.Saves.Skip(1).Zip(store.Saves, (later, earlier) => later - earlier), Is.All.GreaterThanOrEqualTo(PeerRecorder.SaveInterval));
        Assert.That(store.Saves, Has.Count.InRange(5, 9));
        Assert.That(store.Saved.Select(peer => peer.Name), Is.EquivalentTo(cluster.Nodes.Skip(1).Select(node => node.Name)));
    }

    [Test]
    [Category("Medium")]
    public void At_rest_peers_are_saved_once_an_hour_so_that_their_times_are_of_use()
    {
        using var cluster = new VirtualCluster(seed: 1);
        MemoryPeerStore store = AddRemembering(cluster, 3)[0];
        cluster.JoinAll();
        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
        cluster.Advance(TimeSpan.FromMinutes(1));
        int before = store.Saves.Count;

        cluster.Advance(TimeSpan.FromHours(5.5));

        Assert.That(store.Saves.Count - before, Is.EqualTo(5));
        Assert.That(cluster.Simulator.Time.GetUtcNow() - store.Saved[0].LastSeen, Is.LessThan(TimeSpan.FromHours(1)));
    }

    [Test]
    public void Peers_are_saved_at_shutdown()
    {
        using var cluster = new VirtualCluster(seed: 1);
        MemoryPeerStore[] stores = AddRemembering(cluster, 3);
        cluster.JoinAll();
        Assert.That(cluster.RunUntil(cluster.AllAgree, PeerRecorder.SaveInterval / 2));

        cluster.Run(() => Task.WhenAll(cluster.Nodes.Select(node => node.Cluster.ShutdownAsync())));

        Assert.That(stores.Select(store => store.Saved.Count), Is.All.EqualTo(2));
    }

    [Test]
    public void A_store_that_fails_is_logged_and_costs_nothing_else()
    {
        using var cluster = new VirtualCluster(seed: 1);
        using var log = new RecordedLog();
        var store = new MemoryPeerStore(cluster.Simulator.Time) { Failure = new InvalidDataException("It is not mine.") };
        VirtualNode node = cluster.AddNode(configure: options => options with { PeerStore = store, LoggerFactory = log });
        VirtualNode other = cluster.AddNode();
        cluster.Run(() => node.JoinAsync(other));
        cluster.Advance(TimeSpan.FromMinutes(1));

        Assert.That(log.Lines, Has.One.EqualTo("Saved peers could not be loaded: It is not mine."));
        Assert.That(log.Lines, Has.Some.EqualTo("Peers could not be saved: It is not mine."));
        Assert.That(cluster.AllAgree());

        store.Failure = null;
        Assert.That(cluster.RunUntil(() => store.Saved.Count == 1, PeerRecorder.SaveInterval), "it is tried again");
    }

    [Test]
    public void A_store_with_only_unusable_peers_counts_as_empty()
    {
        using var cluster = new VirtualCluster(seed: 1);
        var store = new MemoryPeerStore(cluster.Simulator.Time)
        {
            Saved = [null!, new("", new(IPAddress.Loopback, 1), default), new("a", null!, default), new("b", new(IPAddress.Loopback, 0), default), new(new string('x', 513), new(IPAddress.Loopback, 1), default)],
        };
        VirtualNode node = cluster.AddNode(configure: options => options with { PeerStore = store });

        cluster.Advance(TimeSpan.FromMinutes(5));

        Assert.That((node.Cluster.JoinState, node.Cluster.Completion.IsCompleted, store.Loads), Is.EqualTo((JoinState.Alone, false, 1)));
    }

    [Test]
    public void A_store_that_never_answers_does_not_keep_a_node_from_its_seeds()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode seed = cluster.AddNode();
        seed.Crash(CrashKind.ProcessLost);
        var store = new SilentPeerStore();
        cluster.AddNode(configure: options => options with { PeerStore = store, Seeds = [$"{seed.EndPoint}"] });
        cluster.Advance(TimeSpan.FromMinutes(5));

        cluster.Restart(seed);

        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(1)));
        store.Release();
    }

    [Test]
    [Category("Medium")]
    public void Peers_are_saved_once_an_hour_although_members_change()
    {
        using var cluster = new VirtualCluster(seed: 1);
        MemoryPeerStore store = AddRemembering(cluster, 2)[0];
        cluster.JoinAll();
        cluster.Advance(TimeSpan.FromMinutes(5));
        int before = store.Saves.Count;
        for (byte i = 0; i < 8; i++)
        {
            cluster.Run(() => cluster.Nodes[1].Cluster.UpdateMetadataAsync(new[] { i }));
            cluster.Advance(TimeSpan.FromMinutes(30));
        }

        Assert.That(store.Saves.Count - before, Is.InRange(3, 4));
    }

    [Test]
    public void Nodes_reunite_when_their_peer_stores_become_available_later()
    {
        using var cluster = new VirtualCluster(seed: 1);
        MemoryPeerStore[] stores = AddRemembering(cluster, 3);
        cluster.JoinAll();
        cluster.Advance(TimeSpan.FromMinutes(5));
        VirtualNode[] nodes = [.. cluster.Nodes];
        Array.ForEach(nodes, node => node.Crash());
        Array.ForEach(stores, store => store.Failure = new IOException("The disk is not there yet."));
        Array.ForEach(nodes, node => cluster.Restart(node));
        cluster.Advance(TimeSpan.FromSeconds(30));

        Array.ForEach(stores, store => store.Failure = null);

        Assert.That(cluster.RunUntil(cluster.AllAgree, Enough));
    }

    [Test]
    public void A_save_that_does_not_end_is_reported_and_delays_no_shutdown()
    {
        using var cluster = new VirtualCluster(seed: 1);
        using var log = new RecordedLog();
        VirtualNode seed = cluster.AddNode();
        var store = new MemoryPeerStore(cluster.Simulator.Time) { IsStuck = true };
        VirtualNode node = cluster.AddNode(configure: options => options with { PeerStore = store, Seeds = [$"{seed.EndPoint}"], LoggerFactory = log });
        cluster.Advance(TimeSpan.FromMinutes(5));

        cluster.Run(() => node.Cluster.ShutdownAsync());

        Assert.That(store.Saves, Has.Count.EqualTo(1), "two saves at a time could damage the store");
        Assert.That(log.Lines, Has.Some.Contains("It took longer than").And.Some.Contains("has not returned"));
    }

    [Test]
    public void Healing_finds_remembered_peers_even_if_a_seed_answered()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode seed = cluster.AddNode("seed"), apart = cluster.AddNode("apart");
        var store = new MemoryPeerStore(cluster.Simulator.Time) { Saved = [new("apart", apart.EndPoint, cluster.Simulator.Time.GetUtcNow())] };

        cluster.AddNode(configure: options => options with { Seeds = [$"{seed.EndPoint}"], PeerStore = store });

        Assert.That(cluster.RunUntil(cluster.AllAgree, 6 * GossipOptions.Lan().HealInterval));
    }

    private static MemoryPeerStore[] AddRemembering(VirtualCluster cluster, int nodes)
    {
        MemoryPeerStore[] stores = [.. Enumerable.Range(0, nodes).Select(_ => new MemoryPeerStore(cluster.Simulator.Time))];
        foreach (MemoryPeerStore store in stores)
        {
            cluster.AddNode(configure: options => options with { PeerStore = store });
        }

        return stores;
    }

    private static void Stop(VirtualCluster cluster, VirtualNode[] nodes, bool leaves)
    {
        if (leaves)
        {
            cluster.Run(() => Task.WhenAll(nodes.Select(node => node.LeaveAsync())));
            return;
        }

        foreach (VirtualNode node in nodes)
        {
            node.Crash(CrashKind.ProcessLost);
        }
    }
}
