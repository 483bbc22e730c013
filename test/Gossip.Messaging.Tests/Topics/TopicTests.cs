using Gossip.Security;
using Gossip.Simulation;
using Gossip.Simulation.Network;

namespace Gossip.Messaging.Tests.Topics;

public sealed class TopicTests
{
    [Test]
    public void Messages_keep_their_bytes_while_they_wait_for_a_subscriber([Values(1000, 10_000, 32_751, 32_752)] int length)
    {
        using var messengers = new MessengerFixture(4);
        List<Received<ReadOnlyMemory<byte>>>[] received = [.. Enumerable.Range(0, 4).Select(node => messengers.Collect<ReadOnlyMemory<byte>>(node, "bytes"))];
        using (messengers.CutOff(2))
        using (messengers.CutOff(3))
        {
            messengers.LinkBetween(0, 3)!.Abort();
            for (byte number = 0; number < 200; number++)
            {
                messengers.Publish<byte[]>(0, "bytes", Enumerable.Repeat(number, length).ToArray());
                messengers.Advance(0.001);
            }
        }

        messengers.Advance(20);

        Assert.That(
            received.Select(all => all.Select((message, number) => message.Message.Span.Count((byte)number))),
            Has.All.EqualTo(Enumerable.Repeat(length, 200)));
    }

    [Test]
    public void Subscribers_on_all_members_get_each_message_once_and_in_order()
    {
        using var messengers = new MessengerFixture(5);
        List<Received<int>>[] received = [.. Enumerable.Range(0, 5).Select(node => messengers.Collect<int>(node, "numbers"))];

        messengers.Publish(2, "numbers", [.. Enumerable.Range(1, 1000)]);
        messengers.Advance(1);

        foreach (List<Received<int>> messages in received)
        {
            Assert.That(messages.Select(message => message.Message), Is.EqualTo(Enumerable.Range(1, 1000)));
            Assert.That(messages, Has.All.Property("Publisher").Property("Name").EqualTo("node-2"));
        }
    }

    [Test]
    public void A_message_keeps_its_content()
    {
        using var messengers = new MessengerFixture(2);
        List<Received<Price>> received = messengers.Collect<Price>(1, "prices");

        messengers.Publish(0, "prices", new Price("abc", 12.50m));
        messengers.Advance(1);

        Assert.That(received.Select(message => message.Message), Is.EqualTo(new[] { new Price("abc", 12.50m) }));
    }

    [Test]
    public void Members_that_do_not_subscribe_get_nothing()
    {
        using var messengers = new MessengerFixture(3);
        List<Received<byte[]>> other = messengers.Collect<byte[]>(2, "other");
        messengers.Collect<byte[]>(1, "topic");
        long before = messengers.Cluster.Network.Statistics.StreamBytesSent;

        messengers.Publish<byte[]>(0, "topic", new byte[100_000]);
        messengers.Advance(1);

        Assert.That(other, Is.Empty);
        Assert.That(messengers.Cluster.Network.Statistics.StreamBytesSent - before, Is.InRange(100_000, 120_000), "sent once only");
    }

    [Test]
    [Category("Medium")]
    public void A_message_of_20_MiB_arrives()
    {
        using var messengers = new MessengerFixture(2);
        List<Received<byte[]>> received = messengers.Collect<byte[]>(1, "files");
        byte[] longest = new byte[Messenger.MaximumMessageLength];
        new Random(1).NextBytes(longest);

        messengers.Publish<byte[]>(0, "files", longest, [1, 2, 3]);
        messengers.Advance(5);

        Assert.That(received, Has.Count.EqualTo(2));
        Assert.That(received[0].Message.AsSpan().SequenceEqual(longest));
        Assert.That(received[1].Message, Is.EqualTo(new byte[] { 1, 2, 3 }));
    }

    [Test]
    public void A_message_above_20_MiB_is_refused()
    {
        using var messengers = new MessengerFixture(1);
        Assert.That(
            () => messengers.Publish<byte[]>(0, "files", new byte[Messenger.MaximumMessageLength + 1]),
            Throws.ArgumentException.With.Message.Contains("at most 20,971,520"));
    }

    [Test]
    public void A_name_with_half_a_surrogate_pair_is_refused()
    {
        using var messengers = new MessengerFixture(1);

        Assert.That(() => messengers[0].Topic<int>("party\ud83d"), Throws.InstanceOf<ArgumentException>());
    }

    [Test]
    public void Names_with_the_same_hash_are_different_topics()
    {
        using var messengers = new MessengerFixture(2);
        List<Received<int>> received = messengers.Collect<int>(1, "cZlbPHbr");

        messengers.Publish(0, "room/garden-00053189", 1);
        messengers.Publish(0, "cZlbPHbr", 2);
        messengers.Advance(1);

        Assert.That(received.Select(message => message.Message), Is.EqualTo([2]));
    }

    [Test]
    public void Topics_of_one_publisher_keep_their_common_order()
    {
        using var messengers = new MessengerFixture(2);
        List<Received<int>> received = messengers.Collect<int>(1, "a", "b");

        for (int i = 0; i < 100; i++)
        {
            messengers.Publish(0, i % 3 == 0 ? "a" : "b", i);
        }

        messengers.Advance(1);
        Assert.That(received.Select(message => message.Message), Is.EqualTo(Enumerable.Range(0, 100)));
    }

    [Test]
    public void A_removed_topic_delivers_nothing_more()
    {
        using var messengers = new MessengerFixture(2);
        Subscription<int> subscription = messengers[1].Subscribe<int>();
        messengers.Cluster.Run(async () =>
        {
            await subscription.AddAsync("a");
            await subscription.AddAsync("b");
        });

        subscription.Remove("a");
        messengers.Advance(1);
        messengers.Publish(0, "a", 1);
        messengers.Publish(0, "b", 2);

        Assert.That(messengers.Cluster.Run(async () => (await subscription.ReadAsync().FirstAsync()).Message), Is.EqualTo(2));
    }

    [Test]
    public void A_forgotten_topic_delivers_all_messages_when_it_is_used_again()
    {
        using var messengers = new MessengerFixture(2);
        Subscription<int> former = messengers[1].Subscribe<int>();
        messengers.Cluster.Run(async () => await former.AddAsync("room"));
        PublishToOthers(5000);
        messengers.Cluster.Run(async () => await former.DisposeAsync());
        messengers.Advance(1);
        PublishToOthers(6000);

        List<Received<int>> received = messengers.Collect<int>(1, "room");
        for (int i = 1; i <= 10; i++)
        {
            messengers.Publish(0, "room", i);
            PublishToOthers(1000);
            messengers.Advance(1);
        }

        Assert.That(received.Select(message => message.Message), Is.EqualTo(Enumerable.Range(1, 10)));

        void PublishToOthers(int count) => messengers.Cluster.Run(async () =>
        {
            for (int i = 0; i < count; i++)
            {
                await messengers[0].PublishAsync($"room {Guid.NewGuid()}", 0);
            }
        });
    }

    [Test]
    public void A_subscriber_that_was_cut_off_is_told_how_many_messages_it_missed()
    {
        using var messengers = new MessengerFixture(3, messengers: new MessengerOptions { MaximumLogBytes = 0 });
        List<Received<int>> received = messengers.Collect<int>(1, "numbers");
        messengers.Publish(0, "numbers", 1, 2, 3);
        messengers.Advance(1);

        Partition partition = messengers.Cluster.Network.Divide([messengers.Cluster.Nodes[1].Transport]);
        messengers.Advance(60);
        messengers.Publish(0, "numbers", 4, 5, 6, 7);
        messengers.Advance(60);
        partition.Dispose();
        messengers.Link();
        messengers.Advance(1);
        messengers.Publish(0, "numbers", 8);
        messengers.Advance(1);

        Assert.That(received.RemoveAll(message => message.IsEstimate), Is.Positive, "warnings during the partition");
        Assert.That(received.Select(message => message.Missed > 0 ? -message.Missed : message.Message), Is.EqualTo(new long[] { 1, 2, 3, -4, 8 }));
    }

    [Test]
    public void A_subscriber_that_subscribed_while_cut_off_is_told_what_it_missed_since()
    {
        using var messengers = new MessengerFixture(3, messengers: new MessengerOptions { MaximumLogBytes = 0 });
        messengers.Publish(0, "numbers", 1, 2, 3);
        Partition partition = messengers.Cluster.Network.Divide([messengers.Cluster.Nodes[1].Transport]);
        messengers.Advance(60);
        messengers.Publish(0, "numbers", 4);
        messengers.Advance(10);
        List<Received<int>> received = messengers.Collect<int>(1, "numbers");
        messengers.Advance(10);
        messengers.Publish(0, "numbers", 5, 6);
        messengers.Advance(10);

        partition.Dispose();
        messengers.Link();
        messengers.Advance(1);

        Assert.That(received.RemoveAll(message => message.IsEstimate), Is.Positive, "warnings when they meet");
        Assert.That(received.Select(message => message.Missed), Is.EqualTo(new long[] { 2 }));
    }

    [Test]
    public void A_subscriber_that_did_not_wait_for_its_subscription_is_told_what_it_missed()
    {
        using var messengers = new MessengerFixture(3, messengers: new MessengerOptions { MaximumLogBytes = 0 });
        Subscription<int> subscription = messengers[1].Subscribe<int>();
        messengers.Cluster.Nodes[0].Pause();
        Assert.That(
            () => messengers.Cluster.Run(async () =>
            {
                using var cancelled = new CancellationTokenSource(TimeSpan.FromSeconds(0.1), messengers.Cluster.Nodes[1].Cluster.Context.Time);
                await subscription.AddAsync("numbers", cancelled.Token);
            }),
            Throws.InstanceOf<OperationCanceledException>());

        Partition partition = messengers.Cluster.Network.Divide([messengers.Cluster.Nodes[1].Transport]);
        messengers.Cluster.Nodes[0].Resume();
        messengers.Advance(60);
        messengers.Publish(0, "numbers", 1, 2, 3);
        partition.Dispose();
        messengers.Link();
        messengers.Advance(1);

        Assert.That(messengers.Cluster.Run(async () => (await subscription.ReadAsync().FirstAsync(message => !message.IsEstimate)).Missed), Is.EqualTo(3));
    }

    [Test]
    public void A_subscriber_that_was_cut_off_gets_the_latest_messages_later_in_order()
    {
        using var messengers = new MessengerFixture(3);
        List<Received<int>> received = messengers.Collect<int>(1, "a", "b");
        messengers.Publish(0, "a", 1);
        messengers.Advance(1);

        Partition partition = messengers.Cluster.Network.Divide([messengers.Cluster.Nodes[1].Transport]);
        messengers.Publish(0, "a", 2);
        messengers.Advance(60);
        for (int i = 3; i < 20; i++)
        {
            messengers.Publish(0, i % 2 == 0 ? "a" : "b", i);
        }

        partition.Dispose();
        messengers.Link();
        messengers.Advance(1);

        Assert.That(received.RemoveAll(message => message.IsEstimate), Is.Positive, "warnings during the partition");
        Assert.That(received.Sum(message => message.Missed), Is.EqualTo(1), "the one that is a minute old");
        Assert.That(received.Where(message => message.Missed == 0).Select(message => message.Message), Is.EqualTo(new[] { 1 }.Concat(Enumerable.Range(3, 17))));
    }

    [Test]
    public void A_member_that_does_not_read_gets_all_messages_later()
    {
        using var messengers = new MessengerFixture(2, messengers: new MessengerOptions { MaximumQueuedBytes = 1 << 20 });
        List<Received<byte[]>> stopped = messengers.Collect<byte[]>(1, "bytes");
        messengers.Cluster.Nodes[1].Pause();

        for (int i = 0; i < 100; i++)
        {
            messengers.Publish<byte[]>(0, "bytes", new byte[100_000]);
        }

        messengers.Cluster.Nodes[1].Resume();
        messengers.Advance(10);

        Assert.That(stopped, Has.Count.EqualTo(100).And.All.Property("Missed").Zero);
    }

    [Test]
    public void A_message_right_after_a_subscription_arrives_when_the_members_are_linked_later()
    {
        using var messengers = new MessengerFixture(2);
        Partition partition = messengers.Cluster.Network.Divide([messengers.Cluster.Nodes[1].Transport]);
        messengers.Advance(60);
        List<Received<int>> received = messengers.Collect<int>(1, "numbers");
        messengers.Publish(0, "numbers", 1);

        partition.Dispose();
        messengers.Link();
        messengers.Advance(1);

        Assert.That(received.Select(message => message.ToString()), Is.EqualTo(["numbers from node-0: messages may be missing", "numbers from node-0: 1"]));
    }

    [Test]
    public void A_slow_subscriber_is_told_how_many_messages_it_missed_and_others_get_all()
    {
        using var messengers = new MessengerFixture(2, messengers: new MessengerOptions { SubscriberDepth = 10 });
        List<Received<int>> quick = messengers.Collect<int>(1, "numbers");
        Subscription<int> slow = messengers[1].Subscribe<int>();
        messengers.Cluster.Run(async () => await slow.AddAsync("numbers"));

        for (int i = 1; i <= 25; i++)
        {
            messengers.Publish(0, "numbers", i);
            messengers.Advance(0.01);
        }

        List<Received<int>> received = [];
        messengers.Cluster.Run(async () =>
        {
            await foreach (Received<int> message in slow.ReadAsync())
            {
                received.Add(message);
                if (received.Count == 11)
                {
                    break;
                }
            }
        });

        Assert.That(quick.Select(message => message.Message), Is.EqualTo(Enumerable.Range(1, 25)));
        Assert.That(received.Take(10).Select(message => message.Message), Is.EqualTo(Enumerable.Range(1, 10)));
        Assert.That(received[10].Missed, Is.EqualTo(15));
    }

    [Test]
    public void A_stalled_member_delays_its_publisher_by_a_second_and_then_misses_messages()
    {
        using var messengers = new MessengerFixture(3, messengers: new MessengerOptions { MaximumQueuedBytes = 1 << 20, MaximumLogBytes = 0 });
        List<Received<byte[]>> quick = messengers.Collect<byte[]>(1, "bytes");
        List<Received<byte[]>> stopped = messengers.Collect<byte[]>(2, "bytes");
        messengers.Cluster.Nodes[2].Pause();

        TimeSpan began = messengers.Cluster.Elapsed;
        for (int i = 0; i < 40; i++)
        {
            messengers.Publish<byte[]>(0, "bytes", new byte[100_000]);
        }

        TimeSpan took = messengers.Cluster.Elapsed - began;
        messengers.Cluster.Nodes[2].Resume();
        messengers.Advance(5);
        messengers.Publish<byte[]>(0, "bytes", [1]);
        messengers.Advance(5);

        Assert.That(took.TotalSeconds, Is.InRange(0.9, 2));
        Assert.That(quick, Has.Count.EqualTo(41));
        Assert.That(stopped.Sum(message => message.Missed) + stopped.Count(message => message.Missed == 0), Is.EqualTo(41));
        Assert.That(stopped.Sum(message => message.Missed), Is.GreaterThan(10));
    }

    [Test]
    public void Many_members_that_stop_reading_delay_a_publisher_by_one_second_in_all()
    {
        using var messengers = new MessengerFixture(12, messengers: new MessengerOptions { MaximumQueuedBytes = 1 << 20 });
        for (int node = 1; node < 12; node++)
        {
            messengers.Collect<byte[]>(node, "bytes");
        }

        foreach (VirtualNode node in messengers.Cluster.Nodes.Skip(2))
        {
            node.Pause();
        }

        TimeSpan began = messengers.Cluster.Elapsed;
        for (int i = 0; i < 30; i++)
        {
            messengers.Publish<byte[]>(0, "bytes", new byte[100_000]);
        }

        Assert.That((messengers.Cluster.Elapsed - began).TotalSeconds, Is.InRange(0.9, 1.5));
    }

    [Test]
    public void Publishers_that_cancel_early_continue_without_a_stalled_member()
    {
        using var messengers = new MessengerFixture(3, messengers: new MessengerOptions { MaximumQueuedBytes = 1 << 20 });
        messengers.Collect<byte[]>(1, "bytes");
        messengers.Collect<byte[]>(2, "bytes");
        messengers.Cluster.Nodes[2].Pause();

        int cancelled = 0;
        for (int i = 0; i < 40; i++)
        {
            messengers.Cluster.Run(async () =>
            {
                using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(0.3), messengers.Cluster.Nodes[0].Cluster.Context.Time);
                try
                {
                    await messengers[0].PublishAsync("bytes", new byte[100_000], timeout.Token);
                }
                catch (OperationCanceledException)
                {
                    cancelled++;
                }
            });
        }

        Assert.That(cancelled, Is.InRange(1, 4));
    }

    [Test]
    public void Short_messages_that_wait_for_a_member_count_with_the_memory_they_take()
    {
        using var messengers = new MessengerFixture(2, messengers: new MessengerOptions { MaximumQueuedBytes = 1 << 20 });
        messengers.Collect<int>(1, "numbers");
        messengers.Cluster.Nodes[1].Pause();

        int count = 0;
        TimeSpan began = messengers.Cluster.Elapsed;
        messengers.Cluster.Run(async () =>
        {
            for (; messengers.Cluster.Elapsed - began < TimeSpan.FromSeconds(0.5) && count < 100_000; count++)
            {
                await messengers[0].PublishAsync("numbers", count);
            }
        });

        Assert.That(count, Is.InRange(1000, 15_000), "about 100 bytes for each, besides two frames on their way");
    }

    [TestCase(CrashKind.ProcessLost)]
    [TestCase(CrashKind.MachineLost)]
    public void Members_lose_no_message_when_another_member_crashes(CrashKind kind)
    {
        using var messengers = new MessengerFixture(4);
        List<Received<int>>[] received = [.. Enumerable.Range(0, 3).Select(node => messengers.Collect<int>(node, "numbers"))];
        messengers.Collect<int>(3, "numbers");

        for (int i = 0; i < 300; i++)
        {
            messengers.Publish(i % 3, "numbers", i);
            messengers.Advance(0.1);
            if (i == 100)
            {
                messengers.Cluster.Nodes[3].Crash(kind);
            }
        }

        messengers.Advance(1);
        foreach (List<Received<int>> messages in received)
        {
            IEnumerable<int> ofOthers = messages.Where(message => message.Publisher.Name != "node-3").Select(message => message.Message);
            Assert.That(ofOthers.Order(), Is.EqualTo(Enumerable.Range(0, 300)));
        }
    }

    [Test]
    public void A_restarted_publisher_is_heard_again()
    {
        using var messengers = new MessengerFixture(2);
        List<Received<int>> received = messengers.Collect<int>(0, "numbers");
        messengers.Publish(1, "numbers", 1, 2);
        messengers.Advance(1);

        VirtualNode node = messengers.Cluster.Nodes[1];
        node.Crash(CrashKind.ProcessLost);
        messengers.Advance(5);
        VirtualNode restarted = messengers.Cluster.Restart(node);
        messengers.Cluster.Run(() => restarted.JoinAsync(messengers.Cluster.Nodes[0]));
        messengers.Messengers[1] = messengers.StartMessenger(restarted);
        messengers.Link();
        messengers.Publish(1, "numbers", 3);
        messengers.Advance(1);

        Assert.That(received.Where(message => !message.IsEstimate).Select(message => message.Message), Is.EqualTo(new[] { 1, 2, 3 }));
    }

    [Test]
    public void A_message_that_cannot_be_read_counts_as_missed()
    {
        using var messengers = new MessengerFixture(2);
        List<Received<int>> received = messengers.Collect<int>(1, "mixed");

        messengers.Publish(0, "mixed", new Price("abc", 1));
        messengers.Publish(0, "mixed", 2);
        messengers.Advance(1);

        Assert.That(received.Select(message => message.Missed), Is.EqualTo(new long[] { 1, 0 }));
    }

    [Test]
    public void Messages_are_sent_before_a_messenger_closes()
    {
        using var messengers = new MessengerFixture(2);
        List<Received<int>> received = messengers.Collect<int>(1, "numbers");

        messengers.Cluster.Run(async () =>
        {
            for (int i = 0; i < 1000; i++)
            {
                await messengers[0].PublishAsync("numbers", i);
            }

            await messengers[0].DisposeAsync();
        });
        messengers.Advance(1);

        Assert.That(received, Has.Count.EqualTo(1000));
    }

    [Test]
    public void Subscriptions_end_when_the_messenger_closes()
    {
        using var messengers = new MessengerFixture(2);
        Task reading = messengers.Cluster.Simulator.Start(async () =>
        {
            await foreach (Received<int> message in messengers[1].Topic<int>("numbers").SubscribeAsync())
            {
            }
        });
        messengers.Advance(1);

        messengers.Cluster.Run(async () => await messengers[1].DisposeAsync());
        messengers.Advance(1);

        Assert.That(reading.IsCompletedSuccessfully);
        Assert.That(() => messengers.Publish(1, "numbers", 1), Throws.InstanceOf<ObjectDisposedException>());
    }

    [TestCase(true)]
    [TestCase(false)]
    public void Messages_arrive_whether_the_cluster_is_encrypted_or_not(bool isEncrypted)
    {
        GossipOptions options = GossipOptions.Lan() with { Label = "shop", Keyring = isEncrypted ? new Keyring(new byte[32]) : null };
        using var messengers = new MessengerFixture(3, options: options);
        List<Received<int>> received = messengers.Collect<int>(1, "numbers");

        messengers.Publish(0, "numbers", 1, 2, 3);
        messengers.Advance(1);

        Assert.That(received.Select(message => message.Message), Is.EqualTo(new[] { 1, 2, 3 }));
    }
}
