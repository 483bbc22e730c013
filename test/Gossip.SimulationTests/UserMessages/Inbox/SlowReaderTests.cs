using Gossip.Simulation;
using Gossip.Simulation.Scenarios;
using Gossip.SimulationTests.Diagnostics;
using Gossip.UserMessages.Broadcasts;

namespace Gossip.SimulationTests.UserMessages.Inbox;

/// <summary>A reader falls behind alone, up to the limits of its inbox. Beyond them its senders wait, and both sides say so.</summary>
public sealed class SlowReaderTests
{
    [Test]
    public void By_default_a_slow_reader_slows_no_sender()
    {
        using var audience = new Audience(2, relays: true);
        JoinSlow(audience, "slow", reads: 100);

        Task<BroadcastOutcome>[] sent = audience.SendBurst(3000);
        audience.Cluster.Advance(1.Seconds());
        Assert.That(sent.Select(each => each.IsCompleted), Has.All.True);

        audience.Cluster.Advance(30.Seconds());
        audience.AssertComplete();
        Assert.That(audience.Log.Lines, Has.None.Contains("inbox"));
    }

    [Test]
    public void A_sender_waits_for_a_very_slow_reader_for_longer_than_broadcasts_are_kept([Values] bool relays, [Values(1, 20)] int depth)
    {
        using var audience = new Audience(2, relays);
        JoinSlow(audience, "slow", reads: 4, depth);

        Task<BroadcastOutcome>[] sent = audience.SendBurst(200);
        audience.Cluster.Advance(40.Seconds());
        Assert.That(sent[^1].IsCompleted, Is.False);

        audience.Cluster.Advance(11.Seconds());
        audience.AssertComplete();
        Assert.That(sent.Select(each => each.IsCompleted && each.Result == BroadcastOutcome.Sent), Has.All.True);
    }

    [Test]
    public void A_slow_reader_gets_what_it_has_missed_in_a_partition_however_long_that_takes()
    {
        using var audience = new Audience(2, relays: false);
        VirtualNode slow = JoinSlow(audience, "slow", reads: 10, depth: 10);
        using (audience.Cluster.Network.Divide([slow.Transport]))
        {
            audience.SendFor(seconds: 2, rate: 250);
        }

        audience.SendFor(seconds: 5);
        audience.Cluster.Advance(55.Seconds());

        audience.AssertComplete();
    }

    [Test]
    public void Sender_and_reader_log_and_count_a_long_wait()
    {
        using var sender = MetricRecorder.OfNode("waiting-node-0");
        using var reader = MetricRecorder.OfNode("laggard");
        using var audience = new Audience(1, relays: false, configure: options =>
            options with { NodeName = $"waiting-{options.NodeName}" });
        JoinSlow(audience, "laggard", reads: 50, depth: 10);

        audience.SendBurst(260);
        audience.Cluster.Advance(1.Seconds());
        Assert.That(audience.Log.Lines, Has.None.Contains("has been slowing"));
        Assert.That(reader["gossip.queue.length inbox"], Is.InRange(1, 10));

        audience.Cluster.Advance(10.Seconds());
        Assert.That(audience.Log.Lines, Has.One.StartsWith("Member laggard has been slowing").And.One.Contains("slowing its senders"));
        Assert.That(sender["gossip.broadcasts.wait.time"], Is.EqualTo(5).Within(0.5));
        Assert.That(reader["gossip.inbox.wait.time"], Is.EqualTo(5).Within(0.5));
    }

    [Test]
    public void A_reader_that_slows_reliable_messages_logs_it()
    {
        using var audience = new Audience(1, relays: false);
        VirtualNode slow = JoinSlow(audience, "slow", reads: 10, depth: 2);

        audience.Cluster.Run(() => SendReliablyAsync(audience.Sender, slow, count: 40));

        Assert.That(audience.Log.Lines, Has.One.Contains("slowing its senders"));
    }

    [Test]
    public void Reliable_messages_and_broadcasts_share_a_full_inbox([Values(1, 100)] int depth)
    {
        using var audience = new Audience(2, relays: true);
        VirtualNode slow = JoinSlow(audience, "slow", reads: 100, depth);

        Task reliable = audience.Cluster.Simulator.Start(() => SendReliablyAsync(audience.Cluster.Nodes[1], slow, count: 1000));
        audience.Cluster.Advance(2.Seconds());
        audience.SendBurst(1000);
        audience.Cluster.Advance(6.Seconds());
        Assert.That(audience.NumbersAt(slow).Count(number => number >= 0), Is.InRange(200, 400));

        audience.Cluster.Advance(15.Seconds());
        Assert.That(reliable.IsCompletedSuccessfully);
        Assert.That(audience.NumbersAt(slow), Is.EqualTo(Enumerable.Repeat(-1, 1000).Concat(Enumerable.Range(0, 1000))));
    }

    [Test]
    [Category("Medium")]
    public void Loops_that_answer_with_awaited_broadcasts_lose_nothing()
    {
        const int Count = 1500;
        using var audience = new Audience(1, relays: false);
        VirtualNode[] members = [audience.Join("first", options => options), audience.Join("second", options => options)];
        foreach (VirtualNode member in members)
        {
            audience.Read(member, async message =>
            {
                if (Audience.NumberOf(message) >= 0)
                {
                    await member.Cluster.BroadcastAsync(BitConverter.GetBytes(-1));
                }
            });
        }

        audience.SendBurst(Count);
        audience.Cluster.Advance(5.Seconds());

        Assert.That(members.Select(audience.NumbersAt), Has.All.Length.EqualTo(2 * Count));
    }

    [Test]
    public void A_reader_that_is_far_behind_skips_older_values_of_keys([Values(8, 1024)] int depth)
    {
        using var audience = new Audience(1, relays: false);
        VirtualNode slow = JoinSlow(audience, "slow", reads: 10, depth);

        for (int i = 0; i < 200; i++)
        {
            _ = audience.SendAsync(key: $"{i % 4}");
            audience.Cluster.Advance(TimeSpan.FromMilliseconds(10));
        }

        audience.Cluster.Advance(3.Seconds());
        Assert.That(audience.NumbersAt(slow), Is.SupersetOf(Enumerable.Range(196, 4)).And.Length.LessThan(50));
    }

    [Test]
    public void A_reader_that_keeps_up_with_a_burst_gets_every_value_of_a_key()
    {
        using var audience = new Audience(1, relays: false);
        JoinSlow(audience, "slow", reads: 100);

        for (int i = 0; i < 200; i++)
        {
            audience.Cluster.Run(() => audience.SendAsync(key: "price"));
        }

        audience.Cluster.Advance(3.Seconds());
        audience.AssertComplete();
    }

    [Test]
    public void A_stopped_reader_with_a_full_inbox_finds_the_last_value_of_each_key()
    {
        using var audience = new Audience(1, relays: false);
        VirtualNode stopped = audience.Join("stopped", options => options with { Limits = new() { InboxDepth = 4 } });

        for (int i = 0; i < 40; i++)
        {
            audience.Cluster.Run(() => audience.SendAsync(key: $"{i % 4}"));
        }

        audience.Read(stopped);
        audience.Cluster.Advance(1.Seconds());
        Assert.That(audience.NumbersAt(stopped), Is.EqualTo(Enumerable.Range(36, 4)));
        Assert.That(audience.Log.Lines, Has.None.Contains("dropped"));
    }

    [Test]
    [Category("Medium")]
    public void A_reader_behind_a_relay_counts_exactly_what_it_misses()
    {
        const int Count = 28_000;
        using var metrics = MetricRecorder.OfNode("far");
        using var audience = new Audience(2, relays: true, configure: options =>
            options with { Limits = new() { BroadcastQueueDepth = 1000 } });
        VirtualNode far = JoinSlow(audience, "far", reads: 100, depth: 100);
        using IDisposable broken = audience.Cluster.Network.Divide([audience.Sender.Transport], [far.Transport]);

        for (int i = 0; i < Count; i += 1000)
        {
            audience.SendBurst(1000, length: 1300);
            audience.Cluster.Advance(TimeSpan.FromSeconds(0.7));
        }

        audience.Cluster.Advance(300.Seconds());
        Assert.That(metrics["gossip.broadcasts.missed"], Is.Positive.And.EqualTo(Count - audience.NumbersAt(far).Length));
        Assert.That(audience.Log.Lines, Has.Some.Contains("has missed broadcasts"));
    }

    [Test]
    public void A_broadcast_that_one_member_has_dropped_and_another_repairs_is_not_missed()
    {
        using var audience = new Audience(3, relays: true);
        VirtualNode[] others = [.. audience.Cluster.Nodes.SkipLast(1)];
        IDisposable[] cuts = [.. others.Select(other => audience.Cluster.Network.Divide([other.Transport], [audience.Last.Transport]))];

        // Broadcasts that are never sent push the first one out of the sender's history, and not out of the relay's.
        audience.Cluster.Run(() => audience.SendAsync());
        for (int i = 0; i < BroadcastHistory.MostLackedBytes / 1000; i++)
        {
            _ = audience.Sender.Cluster.Broadcasts.Enqueue(new byte[1000], key: "filler");
        }

        audience.Sender.Cluster.Broadcasts.Clear();
        cuts[0].Dispose();
        audience.Cluster.Advance(2.Seconds());
        Assert.That(audience.NumbersAt(audience.Last), Is.Empty);

        cuts[1].Dispose();
        audience.Cluster.Advance(10.Seconds());
        audience.AssertComplete();
        Assert.That(audience.Log.Lines, Has.None.Contains("has missed broadcasts"));
    }

    private static VirtualNode JoinSlow(Audience audience, string name, int reads, int? depth = null)
    {
        VirtualNode node = audience.Join(name, options => options with
        {
            MessageRelay = audience.Sender.Cluster.Context.Options.MessageRelay is null ? null : new RelayOnce(),
            Limits = new() { InboxDepth = depth ?? options.Limits.InboxDepth },
        });
        audience.Read(node, async _ => await audience.Cluster.Simulator.WaitAsync(1.Seconds() / reads));
        return node;
    }

    private static async Task SendReliablyAsync(VirtualNode from, VirtualNode to, int count)
    {
        for (int i = 0; i < count; i++)
        {
            await from.Cluster.SendAsync(to.Cluster.LocalMember, BitConverter.GetBytes(-1), Delivery.Reliable);
        }
    }
}
