using Gossip.Jobs.Running;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Jobs.Schedules;

/// <summary>
/// Runs a job at its due times, one run after the other. It tells the other instances of a due time before it runs it. So the next holder continues
/// after that time, whatever its own clock says.
/// </summary>
internal sealed class ScheduledWork(JobContext context, Schedule schedule, ScheduledJobOptions options) : IWork
{
    /// <summary>Timers do not follow the time of day when it is set, or when the machine is suspended.</summary>
    private static readonly TimeSpan LongestSleep = TimeSpan.FromMinutes(1);

    /// <summary>A process that is later than this may have been paused, while another instance took over.</summary>
    private static readonly TimeSpan Late = TimeSpan.FromSeconds(1);

    /// <summary>Progress that is further ahead was written with a wrong clock, and would silence the job.</summary>
    private static readonly TimeSpan FurthestAhead = TimeSpan.FromDays(1);

    private readonly SharedProgress _shared = new(context.Messenger, context.Name);

    private DateTimeOffset Now => context.Time.GetUtcNow();

    public async Task RunAsync(CancellationToken ending, CancellationToken aborting)
    {
        await _shared.WaitUntilLoadedAsync(ending);
        if (_shared.Read() is { LastRun: { Outcome: JobOutcome.Running } lost } progress)
        {
            context.Log.RunInterrupted(context.Name, lost.DueTime, lost.Instance);
            await _shared.WriteAsync(progress with { LastRun = lost with { Outcome = JobOutcome.Interrupted } });
        }

        while (!ending.IsCancellationRequested)
        {
            TimeSpan rest = schedule.After((await ReadAsync()).Reached) - Now;
            if (rest > TimeSpan.Zero)
            {
                TimeSpan sleep = rest < LongestSleep ? TimeSpan.FromMilliseconds(Math.Ceiling(rest.TotalMilliseconds)) : LongestSleep;
                await Task.Delay(sleep, context.Time, ending);
                continue;
            }

            if (-rest > Late)
            {
                await _shared.ExchangeAsync(ending);
            }

            if (!ending.IsCancellationRequested && await ClaimAsync(aborting) is { } run)
            {
                await RunAsync(run, ending, aborting);
            }
        }
    }

    public JobStatus Describe(JobStatus status)
    {
        (Progress? progress, DateTimeOffset now) = (_shared.Read(), Now);
        return status with { Schedule = schedule.Text, LastRun = progress?.LastRun, NextRun = schedule.After(progress?.Reached > now ? progress.Reached : now) };
    }

    /// <summary>Returns the progress. A job that is new, or has a new schedule, begins now.</summary>
    private async ValueTask<Progress> ReadAsync()
    {
        (Progress? progress, DateTimeOffset now) = (_shared.Read(), Now);
        if (progress?.Reached - now > FurthestAhead)
        {
            context.Log.ClockWasAhead(context.Name, progress!.Reached);
            progress = null;
        }

        if (progress?.Schedule != schedule.Text)
        {
            progress = new Progress(schedule.Text, progress?.Reached > now ? progress.Reached : now, progress?.LastRun);
            await _shared.WriteAsync(progress);
        }

        return progress;
    }

    /// <summary>Chooses the due time to run, and tells the other instances.</summary>
    /// <returns>The run; <see langword="null"/> if there is none to do.</returns>
    private async Task<JobRun?> ClaimAsync(CancellationToken aborting)
    {
        (Progress progress, DateTimeOffset now) = (await ReadAsync(), Now);
        DateTimeOffset first = schedule.After(progress.Reached), due = first;
        long skipped = 0;
        while (due <= now && (now - due > options.MaximumDelay || (options.CatchUp == CatchUp.Latest && schedule.After(due) <= now)))
        {
            (progress, due, skipped) = (progress with { Reached = due }, schedule.After(due), skipped + 1);
        }

        if (skipped > 0)
        {
            context.Log.Skipped(skipped, context.Name, first, progress.Reached);
            await _shared.WriteAsync(progress);
        }

        if (due > now)
        {
            return null;
        }

        var run = new JobRun(due, context.Messenger.NodeName, JobOutcome.Running, Duration: null);
        await _shared.WriteAsync(progress with { Reached = due, LastRun = run });
        if (!await _shared.ExchangeAsync(aborting))
        {
            context.Log.RunUnconfirmed(context.Name, due);
        }

        // If two instances have claimed it at the same moment, both now see the same winner.
        return _shared.Read() is { LastRun: { } winner } && winner.DueTime >= due && winner.Instance != run.Instance ? null : run;
    }

    private async Task RunAsync(JobRun run, CancellationToken ending, CancellationToken aborting)
    {
        long started = context.Time.GetTimestamp();
        using var cancellation = new CancellationTokenSource(Timeout.InfiniteTimeSpan, context.Time);
        JobOutcome outcome = JobOutcome.Succeeded;
        try
        {
            using CancellationTokenRegistration soon = ending.Register(() => cancellation.CancelAfter(options.TimeToFinish));
            using CancellationTokenRegistration immediately = aborting.Register(cancellation.Cancel);
            await using AsyncServiceScope scope = context.Services.CreateAsyncScope();
            aborting.ThrowIfCancellationRequested();
            await ((IScheduledJob)scope.ServiceProvider.GetRequiredService(context.Definition.Type)).RunAsync(run.DueTime, cancellation.Token);
        }
        catch (OperationCanceledException) when (cancellation.IsCancellationRequested || aborting.IsCancellationRequested)
        {
            outcome = JobOutcome.Cancelled;
            context.Log.RunCancelled(context.Name, run.DueTime);
        }
        catch (Exception exception)
        {
            outcome = JobOutcome.Failed;
            context.Log.RunFailed(context.Name, run.DueTime, exception);
        }

        // After a partition, another instance may have come further.
        if (_shared.Read() is { } progress && progress.Reached <= run.DueTime)
        {
            await _shared.WriteAsync(progress with { Reached = run.DueTime, LastRun = run with { Outcome = outcome, Duration = context.Time.GetElapsedTime(started) } });
        }

        if (ending.IsCancellationRequested)
        {
            // The next holder would take the run for interrupted.
            await _shared.ExchangeAsync(aborting);
        }
    }
}
