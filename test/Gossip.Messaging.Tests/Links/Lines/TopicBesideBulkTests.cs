namespace Gossip.Messaging.Tests.Links.Lines;

/// <summary>One topic fills the line, and its publisher always waits for room.</summary>
[Category("Medium")]
internal sealed class TopicBesideBulkTests
{
    /// <summary>How many large messages make up the bulk traffic. Sending them takes eight seconds.</summary>
    private const int Files = 400;

    [Test]
    public void Large_messages_on_one_topic_do_not_hold_up_another()
    {
        using var cluster = new LineCluster(megabits: 200, roundTripMilliseconds: 1);
        var pair = MemberPair.Add(cluster);
        Call publishPrice = pair.Open(Way.Topic, "prices");
        Func<int> arrivedFiles = CountFiles(cluster, pair.Receiver);

        var prices = Callers.AtRate(cluster, publishPrice, bytes: 8, perSecond: 200);
        cluster.Run(async () =>
        {
            byte[] file = new byte[500_000];
            for (int n = 0; n < Files; n++)
            {
                await pair.Sender.PublishAsync("files", file);
            }
        });
        prices.Finish();
        cluster.Advance(3);

        TestContext.Out.WriteLine($"The slowest of {prices.Succeeded} prices arrived after {prices.Longest:0.00} s.");
        Assert.That(prices.Failures, Is.Empty);
        Assert.That(prices.Longest, Is.LessThan(2.5), "seconds until a price arrives");
        Assert.That(arrivedFiles(), Is.EqualTo(Files));
    }

    [Test]
    public void Large_messages_on_many_topics_hold_up_no_request_and_starve_none_of_them()
    {
        using var cluster = new LineCluster(megabits: 200, roundTripMilliseconds: 10);
        var pair = MemberPair.Add(cluster);
        Call ask = pair.Open(Way.Request, "small");
        Call[] topics = [.. Enumerable.Range(0, 100).Select(number => pair.Open(Way.Topic, $"bulk-{number}"))];

        Callers[] bulk = [.. topics.Select(publish => Callers.InLoops(cluster, publish, bytes: 1_000_000, count: 1))];
        var requests = Callers.AtRate(cluster, ask, bytes: 100, perSecond: 4);
        cluster.Advance(12);
        requests.Finish();
        Array.ForEach(bulk, callers => callers.Stop());
        Array.ForEach(bulk, callers => callers.Finish());

        Assert.That(requests.Failures, Is.Empty);
        Assert.That(requests.Longest, Is.LessThan(2.5), "seconds until a request is answered");
        Assert.That(bulk.Max(callers => callers.Longest), Is.LessThan(8), "one message of each topic takes 4 s");
    }

    private static Func<int> CountFiles(LineCluster cluster, Messenger receiver)
    {
        int count = 0;
        Subscription<byte[]> subscription = receiver.Subscribe<byte[]>();
        cluster.Run(async () => await subscription.AddAsync("files"));
        cluster.Start(async () =>
        {
            await foreach (Received<byte[]> file in subscription.ReadAsync())
            {
                count += file.Missed == 0 ? 1 : 0;
            }
        });
        return () => count;
    }
}
