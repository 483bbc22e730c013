using System.Net;
using Gossip.Joining;
using Gossip.Simulation;
using Gossip.Simulation.Network;
using Gossip.Transports;

namespace Gossip.SimulationTests.Joining;

/// <summary>Nodes that look for others on their own, and do not give up.</summary>
public sealed class BackgroundJoinTests
{
    private static readonly TimeSpan Longest = GossipOptions.Lan().Limits.JoinRetryMaximumDelay;

    /// <summary>An attempt lasts a little longer than an unanswered connection.</summary>
    private static readonly TimeSpan OneTry = Longest + GossipOptions.Lan().StreamTimeout + TimeSpan.FromSeconds(5);

    [Test]
    [FewSeeds]
    public void Nodes_that_start_together_with_the_same_seeds_find_each_other([Values(2, 3, 30)] int nodes, [Values(1, 2, 3)] int seed)
    {
        using var cluster = new VirtualCluster(seed);
        string[] seeds = [.. cluster.Network.NextFreeEndPoints(Math.Min(3, nodes)).Select(endPoint => $"{endPoint}")];
        for (int i = 0; i < nodes; i++)
        {
            cluster.AddNode(configure: options => options with { Seeds = seeds });
        }

        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(1)), $"seed {seed}");
        Assert.That(cluster.Nodes.Select(node => node.Cluster.JoinState), Is.All.EqualTo(JoinState.Joined));
    }

    [Test]
    public void A_seed_that_comes_up_an_hour_later_is_joined_within_one_wait()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode seed = cluster.AddNode();
        seed.Crash(CrashKind.ProcessLost);
        VirtualNode node = Add(cluster, [$"{seed.EndPoint}"]);
        cluster.Advance(TimeSpan.FromHours(1));
        Assert.That(node.Cluster.JoinState, Is.EqualTo(JoinState.Joining));
        Assert.That(node.Cluster.JoinFailures.Single().Address, Is.EqualTo($"{seed.EndPoint}"));

        cluster.Restart(seed);

        Assert.That(cluster.RunUntil(cluster.AllAgree, OneTry));
        Assert.That(node.Cluster.JoinState, Is.EqualTo(JoinState.Joined));
        Assert.That(node.Cluster.JoinFailures, Is.Empty);
    }

    [Test]
    public void A_node_keeps_trying_to_join_when_timers_fire_early()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode seed = cluster.AddNode();
        seed.Crash(CrashKind.ProcessLost);
        cluster.AddNode(configure: options => options with
        {
            Seeds = [$"{seed.EndPoint}"], HealInterval = TimeSpan.Zero, TimeProvider = new EarlyTimers(options.TimeProvider),
        });
        cluster.Advance(TimeSpan.FromMinutes(5));

        cluster.Restart(seed);

        Assert.That(cluster.RunUntil(cluster.AllAgree, OneTry));
    }

    [Test]
    public void Waits_double_from_the_first_to_the_longest_and_are_drawn_from_their_upper_half()
    {
        using var cluster = new VirtualCluster(seed: 1);
        var provider = new Seeds(cluster.Simulator.Time);
        cluster.AddNode(configure: options => options with { SeedProvider = provider, HealInterval = TimeSpan.Zero });

        cluster.Advance(TimeSpan.FromMinutes(5));

        int[] longest = [1, 2, 4, 8, 16, 30, 30, 30, 30];
        for (int i = 0; i < longest.Length; i++)
        {
            Assert.That(provider.Gaps[i].TotalSeconds, Is.InRange(longest[i] / 2.0, longest[i] + 0.001), $"wait {i}");
        }
    }

    [Test]
    public void Waits_differ_between_nodes_and_repeat_with_the_same_seed()
    {
        TimeSpan[] one = GapsOf(seed: 1), again = GapsOf(seed: 1), other = GapsOf(seed: 2);

        Assert.That(again, Is.EqualTo(one));
        Assert.That(other, Is.Not.EqualTo(one));
    }

    [Test]
    public void A_provider_that_does_not_return_delays_no_configured_seed()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode other = cluster.AddNode();
        var provider = new Seeds(cluster.Simulator.Time) { Unanswered = int.MaxValue };
        cluster.AddNode(configure: options => options with { Seeds = [$"{other.EndPoint}"], SeedProvider = provider });

        Assert.That(cluster.RunUntil(cluster.AllAgree, 3 * GossipOptions.Lan().StreamTimeout));

        cluster.Advance(TimeSpan.FromHours(1));
        Assert.That(provider.Asked, Has.Count.InRange(4, 14), "calls that may each hold a thread");
    }

    [TestCase(1, 1)]
    [TestCase(6, 10)]
    public void A_provider_that_did_not_return_is_asked_again(int unanswered, int minutes)
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode other = cluster.AddNode();
        var provider = new Seeds(cluster.Simulator.Time, $"{other.EndPoint}") { Unanswered = unanswered };
        cluster.AddNode(configure: options => options with { SeedProvider = provider });

        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(minutes)));
    }

    [Test]
    public void A_name_that_takes_long_to_resolve_delays_no_address()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode other = cluster.AddNode();
        cluster.AddNode(configure: options => options with { Seeds = ["slow.example.com", $"{other.EndPoint}"], ResolveSeed = ResolveAsync });

        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromSeconds(1)));

        async Task<ResolvedSeed> ResolveAsync(SeedAddress seed, CancellationToken cancellationToken)
        {
            if (!System.Net.IPAddress.TryParse(seed.Host, out _))
            {
                await Task.Delay(TimeSpan.FromSeconds(40), cluster.Simulator.Time, cancellationToken);
                throw new TransportException("The name server is down.");
            }

            return new ResolvedSeed([new SeedTarget(new NodeAddress("", other.EndPoint))], []);
        }
    }

    [Test]
    public void The_provider_is_asked_at_each_try_and_may_change_its_answer()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode other = cluster.AddNode();
        var provider = new Seeds(cluster.Simulator.Time);
        VirtualNode node = cluster.AddNode(configure: options => options with { SeedProvider = provider });
        cluster.Advance(TimeSpan.FromMinutes(10));
        Assert.That(node.Cluster.JoinState, Is.EqualTo(JoinState.Alone));

        provider.Now = [$"{other.EndPoint}"];

        Assert.That(cluster.RunUntil(cluster.AllAgree, Longest));
    }

    [Test]
    public void A_seed_provider_that_fails_is_logged_and_asked_again()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode other = cluster.AddNode();
        var provider = new Seeds(cluster.Simulator.Time, $"{other.EndPoint}") { Failure = new IOException("The disk is gone.") };
        VirtualNode node = cluster.AddNode(configure: options => options with { SeedProvider = provider });
        cluster.Advance(TimeSpan.FromMinutes(1));
        Assert.That(node.Cluster.JoinState, Is.EqualTo(JoinState.Joining));
        Assert.That(node.Cluster.JoinFailures.Single().Error.Message, Is.EqualTo("The disk is gone."));

        provider.Failure = null;

        Assert.That(cluster.RunUntil(cluster.AllAgree, Longest));
    }

    [Test]
    public void A_new_seed_joins_another_cluster_even_when_the_node_is_not_alone()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode first = cluster.AddNode(), apart = cluster.AddNode();
        var provider = new Seeds(cluster.Simulator.Time, $"{first.EndPoint}");
        VirtualNode node = cluster.AddNode(configure: options => options with { SeedProvider = provider });
        Assert.That(cluster.RunUntil(() => node.Sees(first), Longest));

        provider.Now = [$"{first.EndPoint}", $"{apart.EndPoint}"];

        Assert.That(cluster.RunUntil(cluster.AllAgree, 6 * GossipOptions.Lan().HealInterval));
    }

    [Test]
    [FewSeeds]
    public void A_node_that_finds_itself_alone_again_starts_over([Values(1, 2, 3, 4)] int seed)
    {
        using var cluster = new VirtualCluster(seed);
        string[] seeds = [.. cluster.Network.NextFreeEndPoints(3).Select(endPoint => $"{endPoint}")];
        VirtualNode[] nodes = [.. Enumerable.Range(0, 3).Select(_ => Add(cluster, seeds))];
        Assert.That(cluster.RunUntil(cluster.AllAgree, TimeSpan.FromMinutes(1)));

        using (cluster.Network.Divide([nodes[2].Transport]))
        {
            cluster.Advance(TimeSpan.FromMinutes(10));
            Assert.That((nodes[2].Cluster.JoinState, nodes[0].Cluster.JoinState), Is.EqualTo((JoinState.Joining, JoinState.Joined)));
        }

        Assert.That(cluster.RunUntil(cluster.AllAgree, OneTry), $"seed {seed}");
        Assert.That(StatesOf(nodes[2]).TakeLast(3), Is.EqualTo([JoinState.Joined, JoinState.Joining, JoinState.Joined]));
    }

    [Test]
    public void A_node_whose_only_seed_is_itself_logs_that_once()
    {
        using var cluster = new VirtualCluster(seed: 1);
        using var log = new RecordedLog();
        IPEndPoint own = cluster.Network.NextFreeEndPoint();
        VirtualNode node = cluster.AddNode(configure: options => options with
        {
            Seeds = [$"{own}", $"node-0/{own}"], LoggerFactory = log, Limits = new() { LogInterval = TimeSpan.FromMinutes(5) }, HealInterval = TimeSpan.Zero,
        });

        cluster.Advance(TimeSpan.FromMinutes(29));

        Assert.That((node.Cluster.JoinState, node.Cluster.JoinFailures.Count), Is.EqualTo((JoinState.Alone, 0)));
        Assert.That(log.Lines.Count(line => line.StartsWith("This node is alone", StringComparison.Ordinal)), Is.EqualTo(1));
        Assert.That(log.Lines, Has.None.StartsWith("No node joined"));
        Assert.That(cluster.Network.Statistics.Connections, Is.Zero);
        Assert.That(StatesOf(node).Last(), Is.EqualTo(JoinState.Alone));
    }

    [Test]
    public void Seeds_that_do_not_answer_are_logged_once_an_interval()
    {
        using var cluster = new VirtualCluster(seed: 1);
        using var log = new RecordedLog();
        cluster.AddNode(configure: options => options with { Seeds = ["10.9.9.9:7946"], LoggerFactory = log, Limits = new() { LogInterval = TimeSpan.FromMinutes(5) } });

        cluster.Advance(TimeSpan.FromMinutes(29));

        Assert.That(log.Lines.Count(line => line.StartsWith("No node joined yet", StringComparison.Ordinal) && line.Contains("Failures: 1, the first: 10.9.9.9:7946", StringComparison.Ordinal)), Is.InRange(5, 6));
    }

    [Test]
    public void A_seed_that_may_still_be_starting_causes_a_warning_only_later()
    {
        using var cluster = new VirtualCluster(seed: 1);
        using var log = new RecordedLog();
        cluster.AddNode(configure: options => options with { Seeds = ["10.9.9.9:7946"], LoggerFactory = log });

        cluster.Advance(TimeSpan.FromSeconds(20));
        Assert.That(log.Lines, Has.Some.StartsWith("No other node answers"));
        Assert.That(log.Lines, Has.None.StartsWith("No node joined"));

        cluster.Advance(TimeSpan.FromSeconds(40));
        Assert.That(log.Lines, Has.Some.StartsWith("No node joined"));
    }

    [Test]
    public void A_seed_that_refuses_is_reported_before_those_that_do_not_answer()
    {
        using var cluster = new VirtualCluster(seed: 1);
        using var log = new RecordedLog();
        VirtualNode gone = cluster.AddNode(), stranger = cluster.AddNode(configure: options => options with { Label = "other" });
        gone.Crash(CrashKind.ProcessLost);
        VirtualNode node = cluster.AddNode(configure: options => options with { Seeds = [$"{gone.EndPoint}", $"{stranger.EndPoint}"], LoggerFactory = log });

        cluster.Advance(TimeSpan.FromSeconds(5));

        Assert.That(node.Cluster.JoinFailures.Select(failure => failure.Address), Is.EqualTo(new[] { $"{stranger.EndPoint}", $"{gone.EndPoint}" }));
        Assert.That(log.Lines, Has.Some.Contains($"Failures: 2, the first: {stranger.EndPoint}"));
    }

    [Test]
    public void A_seed_that_accepts_and_stays_silent_leads_to_advice_about_the_port()
    {
        using var cluster = new VirtualCluster(seed: 1);
        InMemoryTransport other = cluster.Network.CreateTransport();
        cluster.Run(() => other.StartAsync(CancellationToken.None).AsTask());
        VirtualNode node = cluster.AddNode(configure: options => options with { Seeds = [$"{other.EndPoint}"] });

        cluster.Advance(TimeSpan.FromMinutes(1));

        Assert.That(node.Cluster.JoinFailures.Single().Error.Message, Does.StartWith("Timed out").And.EndsWith("Is this the port in the BindEndPoints of that node?"));
    }

    [Test]
    public void A_member_that_a_seed_refuses_logs_the_address_of_the_seed()
    {
        using var cluster = new VirtualCluster(seed: 1);
        using var log = new RecordedLog();
        VirtualNode first = cluster.AddNode(), stranger = cluster.AddNode(configure: options => options with { Label = "other" });
        cluster.AddNode(configure: options => options with { Seeds = [$"{first.EndPoint}", $"{stranger.EndPoint}"], LoggerFactory = log });

        cluster.Advance(10 * GossipOptions.Lan().HealInterval);

        Assert.That(log.Lines, Has.Some.StartsWith($"Push/pull with {stranger.EndPoint} failed: "));
    }

    [Test]
    public void The_closed_port_of_a_seed_that_is_known_to_have_failed_is_not_logged()
    {
        using var cluster = new VirtualCluster(seed: 1);
        using var log = new RecordedLog();
        VirtualNode first = cluster.AddNode(), second = cluster.AddNode();
        VirtualNode node = cluster.AddNode(
            configure: options => options with { Seeds = [$"{first.EndPoint}", $"{second.EndPoint}"], LoggerFactory = log });
        Assert.That(cluster.RunUntil(cluster.AllAgree, Longest));

        second.Crash(CrashKind.ProcessLost);
        Assert.That(cluster.RunUntil(() => node.StateOf(second) == MemberState.Failed, Longest));
        int before = log.Lines.Count;
        cluster.Advance(10 * GossipOptions.Lan().HealInterval);

        Assert.That(log.Lines.Skip(before), Has.None.StartsWith("Push/pull with "));
        Assert.That(log.Lines.Skip(before), Has.None.StartsWith("The seed "));
    }

    [Test]
    public void A_node_that_has_left_stops_looking_for_members()
    {
        using var cluster = new VirtualCluster(seed: 1);
        VirtualNode first = cluster.AddNode();
        VirtualNode node = Add(cluster, [$"{first.EndPoint}"]);
        Assert.That(cluster.RunUntil(cluster.AllAgree, Longest));

        cluster.Run(() => node.Cluster.LeaveAsync());
        cluster.Advance(TimeSpan.FromMinutes(30));

        Assert.That(first.Cluster.AliveCount, Is.EqualTo(1));
        Assert.That(first.StateOf(node), Is.Null.Or.EqualTo(MemberState.Left));
    }

    private static VirtualNode Add(VirtualCluster cluster, string[] seeds) =>
        cluster.AddNode(configure: options => options with { Seeds = seeds, HealInterval = TimeSpan.Zero });

    private static JoinState[] StatesOf(VirtualNode node) => [.. node.Events.OfType<JoinStateChanged>().Select(change => change.State)];

    private static TimeSpan[] GapsOf(int seed)
    {
        using var cluster = new VirtualCluster(seed);
        var provider = new Seeds(cluster.Simulator.Time);
        cluster.AddNode(configure: options => options with { SeedProvider = provider });
        cluster.Advance(TimeSpan.FromMinutes(5));
        return provider.Gaps;
    }
}
