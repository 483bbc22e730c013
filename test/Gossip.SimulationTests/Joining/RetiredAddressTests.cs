using System.Net;
using Gossip.Simulation;
using Gossip.Simulation.Scenarios;
using Microsoft.Extensions.Logging;

namespace Gossip.SimulationTests.Joining;

/// <summary>Peer stores and seeds that name nodes which are gone for good.</summary>
public sealed class RetiredAddressTests
{
    [Test]
    public void The_peer_that_was_seen_last_is_tried_first([Range(1, 3)] int seed)
    {
        using var cluster = new VirtualCluster(seed);

        StartWithGonePeers(cluster, count: 250, goneSince: 2.Minutes(), serverSince: 1.Minutes());

        Assert.That(cluster.RunUntil(cluster.AllAgree, 1.Seconds()));
    }

    [Test]
    public void A_peer_that_was_seen_before_all_others_is_tried_too()
    {
        using var cluster = new VirtualCluster(seed: 1);

        StartWithGonePeers(cluster, count: 12, goneSince: 1.Minutes(), serverSince: 2.Minutes());

        Assert.That(cluster.RunUntil(cluster.AllAgree, 10.Minutes()));
    }

    [Test]
    public void A_retired_seed_causes_one_warning_a_day()
    {
        using var log = new RecordedLog();
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode first = cluster.AddNode();
        string[] seeds = [$"{first.EndPoint}", "10.9.0.99:7946"];
        VirtualNode second = cluster.AddNode(configure: options => options with { Seeds = seeds, LoggerFactory = log });

        cluster.Advance(10.Minutes());
        string warning = log.Entries.Single(entry => entry.Level >= LogLevel.Warning).Text;
        Assert.That(warning, Does.Contain(seeds[1]).And.Contain("remove it from the seeds"));

        first.Pause();
        second.Pause();
        cluster.Advance(TimeSpan.FromDays(1));
        first.Resume();
        second.Resume();
        cluster.Advance(10.Minutes());
        Assert.That(log.Entries.Count(entry => entry.Text == warning), Is.EqualTo(2));
    }

    private static void StartWithGonePeers(VirtualCluster cluster, int count, TimeSpan goneSince, TimeSpan serverSince)
    {
        VirtualNode server = cluster.AddNode();
        DateTimeOffset now = cluster.Simulator.Time.GetUtcNow();
        RememberedPeer[] peers =
        [
            .. Enumerable.Range(1, count).Select(i => new RememberedPeer($"gone-{i}", IPEndPoint.Parse($"10.9.0.{i}:1"), now - goneSince)),
            new(server.Name, server.EndPoint, now - serverSince),
        ];
        var store = new MemoryPeerStore(cluster.Simulator.Time);
        cluster.Run(async () => await store.SaveAsync(peers, CancellationToken.None));
        cluster.AddNode(configure: options => options with { PeerStore = store });
    }
}
