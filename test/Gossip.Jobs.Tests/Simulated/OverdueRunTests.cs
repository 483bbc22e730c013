using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Jobs.Tests.Simulated;

/// <summary>The warning about a run that does not end.</summary>
public sealed class OverdueRunTests
{
    private const int RunOverdue = 319;

    [TestCase("*/2 * * * * *", 60, Description = "no sooner than after a minute")]
    [TestCase("*/5 * * * *", 600, Description = "after two further due times")]
    [TestCase("1 0 1 1 *", 86_400, Description = "no later than after a day", Category = "Medium")]
    [TestCase("1 0,20 1 1 *", 86_400, Description = "also if one due time comes within that day", Category = "Medium")]
    public void A_run_that_hangs_is_reported_once(string cron, int seconds)
    {
        using Application application = Hanging(cron);

        application.Advance(seconds - 2);
        Assert.That(application.Logged(RunOverdue), Is.Empty);

        application.Advance(4);
        Assert.That(
            application.Logged(RunOverdue).Single(),
            Does.Contain("Report").And.Contain($"{application.Runs[0].DueTime:O}").And.Contain("timeout"));

        application.Advance(1300);
        Assert.That(application.Logged(RunOverdue).Count(), Is.EqualTo(1));
    }

    [Test]
    public void An_overdue_run_is_not_cancelled_and_the_schedule_goes_on_after_it()
    {
        using Application application = Hanging("* * * * *", seconds: 200);
        application.Work = _ => Task.CompletedTask;

        application.AdvanceTo(4, 10);
        Assert.That(application.Logged(RunOverdue).Single(), Does.Contain("after 00:02:00"));
        Assert.That(application.Holder.Status!.LastRun!.Outcome, Is.EqualTo(JobOutcome.Running));

        application.AdvanceTo(9, 30);
        Assert.That(application.Minutes, Is.EqualTo(new[] { 1, 4, 5, 6, 7, 8, 9 }));
        Assert.That(application.Logged(RunOverdue).Count(), Is.EqualTo(1));
    }

    [TestCase("* * * * * *", 55)]
    [TestCase("* * * * *", 115)]
    public void A_run_that_ends_in_time_causes_no_warning(string cron, int seconds)
    {
        using Application application = Hanging(cron, seconds);
        application.Work = _ => Task.CompletedTask;

        application.Advance(300);

        Assert.That(application.Runs, Has.Count.GreaterThan(2));
        Assert.That(application.Logged(RunOverdue), Is.Empty);
    }

    /// <summary>Returns an application whose first run has just begun, and takes this long.</summary>
    private static Application Hanging(string cron, int seconds = 1_000_000)
    {
        var application = new Application(services => services.AddScheduledJob<Report>(cron));
        application.Work = cancellation => application.DelayAsync(seconds, cancellation);
        application.Start();
        Assert.That(application.Cluster.RunUntil(() => application.Runs.Count == 1, TimeSpan.FromMinutes(10)));
        return application;
    }
}
