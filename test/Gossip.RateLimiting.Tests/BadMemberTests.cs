namespace Gossip.RateLimiting.Tests;

/// <summary>A limit of 30, beside an instance that loses packets.</summary>
[Category("Medium")]
public sealed class BadMemberTests
{
    [Test]
    public void A_limit_stays_exact_beside_a_lossy_instance([Values(30, 50, 80)] int percent) =>
        Assert.That(CountAdmitted(bad: 2, percent), Is.EqualTo(30));

    /// <summary>The lossy one can admit the limit, its successor again, and each healthy instance its share.</summary>
    [Test]
    public void A_limit_still_protects_if_the_counting_instance_is_lossy([Values(30, 50, 80)] int percent) =>
        Assert.That(CountAdmitted(bad: 0, percent), Is.InRange(20, 80));

    private static int CountAdmitted(int bad, int percent)
    {
        using var instances = new VirtualInstances(3);
        VirtualInstance[] healthy = [.. instances.Serving.Where(instance => instance != instances[bad])];
        TimeSpan longest = new SharedRateLimitOptions().Timeout + TimeSpan.FromMilliseconds(20);
        instances.Cluster.Impair(instances[bad].Node, percent);
        int admitted = 0;
        for (int request = 0; request < 300; request++)
        {
            TimeSpan began = instances.Cluster.Elapsed;
            admitted += instances.Send(1, to: [healthy[request % 2]]);
            Assert.That(instances.Cluster.Elapsed - began, Is.LessThan(longest));
            instances.Advance(0.5);
        }

        TestContext.Out.WriteLine($"{admitted} of 300 admitted");
        return admitted;
    }
}
