namespace Gossip.Messaging.Tests.Links.Lines;

/// <summary>Reliable messages keep a line busy at any distance.</summary>
[Category("Medium")]
internal sealed class DistantLineTests
{
    [Test]
    public void Reliable_messages_reach_half_of_the_line(
        [Values(1000, 16_000, 20_000)] int bytes, [Values(1, 10, 80)] int roundTripMilliseconds)
    {
        double share = LineShare.Measure(Way.Reliable, bytes, roundTripMilliseconds);

        TestContext.Out.WriteLine($"{bytes} bytes at {roundTripMilliseconds} ms: {share:P1} of the line");
        Assert.That(share, Is.GreaterThan(0.5));
    }

    [TestCase(20_000, 200)]
    [TestCase(100, 2500)]
    public void Steady_reliable_messages_to_a_distant_member_do_not_pile_up(int bytes, int perSecond)
    {
        using var cluster = new LineCluster(megabits: 200, roundTripMilliseconds: 80);
        Call send = MemberPair.Add(cluster).Open(Way.Reliable, "steady");

        var callers = Callers.AtRate(cluster, send, bytes, perSecond);
        cluster.Advance(15);
        callers.Finish();

        TestContext.Out.WriteLine($"{perSecond} messages of {bytes} bytes a second: the longest took {callers.Longest:0.00} s");
        Assert.That(callers.Failures, Is.Empty);
        Assert.That(callers.Succeeded, Is.EqualTo(15 * perSecond).Within(1).Percent);
        Assert.That(callers.Longest, Is.LessThan(2), "seconds");
    }
}
