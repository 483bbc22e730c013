using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Jobs.Tests.Simulated;

/// <summary>A scheduled job beside an instance that half works.</summary>
[Category("Medium")]
public sealed class BadMemberTests
{
    [Test]
    public void Each_due_time_runs_once_although_the_holder_turns_lossy([Values(30, 50, 80)] int percent)
    {
        using Application application = new Application(services => services.AddScheduledJob<Report>("* * * * *")).With(instances: 3);
        Instance bad = application.Holder;

        application.Cluster.Impair(bad.Node, percent);
        application.AdvanceTo(3, 30);

        Assert.That(application.Minutes, Is.EqualTo(new[] { 1, 2, 3 }));
        Assert.That(application.Runs.Select(run => run.Instance), Has.None.SameAs(bad));
        Assert.That(application.Runs.Select(run => (run.Began - run.DueTime).TotalSeconds), Has.All.InRange(0, 5.1));
    }
}
