using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Jobs.Tests.Simulated;

/// <summary>Work that reports its cancellation with an exception of its own, as database drivers do.</summary>
public sealed class CancellationTests
{
    private const string Cancelled = "The call was cancelled.";

    [Test]
    public void An_instance_takes_the_job_again_after_its_cancelled_service_threw()
    {
        using Application application = new Application(services => services.AddHostedServiceOnOneInstance<Service>()).With(instances: 3);
        Instance first = application.Holder;
        application.Work = _ => throw new IOException(Cancelled);
        using (first.CutOff())
        {
            application.Advance(8);
        }

        application.Advance(30);
        Assert.That(application.Logged(317).Single(), Does.EndWith(Cancelled));
        application.Running.Except([first]).ToList().ForEach(other => other.Stop());
        application.Advance(10);

        Assert.That(application.Holder, Is.SameAs(first));
        Assert.That(first.Stop, Throws.Nothing);
    }

    [Test]
    public void A_run_that_throws_after_its_cancellation_counts_as_cancelled([Values] bool callbackThrows)
    {
        using Application application = new Application(services => services.AddScheduledJob<Report>(
            "* * * * *", configure: job => job.TimeToFinish = TimeSpan.FromSeconds(1))).With(instances: 2);
        application.Work = async token =>
        {
            if (callbackThrows)
            {
                token.Register(() => throw new IOException(Cancelled));
            }

            try
            {
                await application.DelayAsync(50, token);
            }
            catch (OperationCanceledException)
            {
                throw new IOException(Cancelled);
            }
        };
        application.AdvanceTo(1, 1);

        application.Holder.Stop();
        application.Advance(10);

        Assert.That(application.Holder.Status!.LastRun!.Outcome, Is.EqualTo(JobOutcome.Cancelled));
        Assert.That(application.Logged(317), Has.Exactly(callbackThrows ? 2 : 1).Contains(Cancelled));
    }

    [Test]
    public void A_failure_reaches_the_host_also_if_a_cancellation_follows_it()
    {
        using Application application = new Application(services => services.AddHostedServiceOnOneInstance<SlowToFail>()).With(1);

        Assert.That(application.Holder.StopJob, Throws.InnerException.TypeOf<IOException>());
        Assert.That(application.Logged(113), Is.Empty, "It is no failure of a loop.");
    }

    private sealed class SlowToFail(Application application) : BackgroundService
    {
        public override Task ExecuteTask => field ??= ExecuteAsync(default);

        /// <summary>The base class would leave the simulation for the thread pool.</summary>
        public override Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public override Task StopAsync(CancellationToken cancellationToken) => application.DelayAsync(20, cancellationToken);

        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.FromException(new IOException("No paper."));
    }
}
