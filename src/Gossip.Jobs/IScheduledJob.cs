namespace Gossip.Jobs;

/// <summary>Work that is done once for each due time of a schedule. An instance is created for each run, in its own scope.</summary>
public interface IScheduledJob
{
    /// <summary>Does the work. An exception is logged, and the run is not repeated.</summary>
    /// <remarks>The next run waits for this one, however long it takes. So give each call that can hang a timeout.</remarks>
    /// <param name="dueTime">When this run was due, with the offset of the job's time zone. With the name of the job, it identifies the run.</param>
    /// <param name="cancellationToken">
    /// Cancelled when the job has to leave this instance and its <see cref="ScheduledJobOptions.TimeToFinish"/> is over, and immediately when its
    /// lock is lost. Only a run that then throws counts as cancelled. One that returns early has succeeded, and is not repeated.
    /// </param>
    /// <returns>A task that completes when the work is done.</returns>
    Task RunAsync(DateTimeOffset dueTime, CancellationToken cancellationToken);
}
