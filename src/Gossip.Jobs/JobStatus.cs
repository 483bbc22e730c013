namespace Gossip.Jobs;

/// <summary>The state of a job.</summary>
/// <param name="Name">The name of the job.</param>
/// <param name="Instance">The node that has the job; <see langword="null"/> while none has it. It may be waiting for the job's lock.</param>
public sealed record JobStatus(string Name, string? Instance)
{
    /// <summary>The cron expression and the time zone; <see langword="null"/> for a hosted service.</summary>
    public string? Schedule { get; init; }

    /// <summary>The latest scheduled run, on any instance; <see langword="null"/> if none is known.</summary>
    public JobRun? LastRun { get; init; }

    /// <summary>The next due time; <see langword="null"/> for a hosted service.</summary>
    public DateTimeOffset? NextRun { get; init; }
}

/// <summary>One run of a scheduled job.</summary>
/// <param name="DueTime">When it was due.</param>
/// <param name="Instance">The node that began it.</param>
/// <param name="Outcome">How it has ended.</param>
/// <param name="Duration">How long it took; <see langword="null"/> if it still runs, or was interrupted.</param>
public sealed record JobRun(DateTimeOffset DueTime, string Instance, JobOutcome Outcome, TimeSpan? Duration);

/// <summary>How a run has ended.</summary>
public enum JobOutcome
{
    /// <summary>It has not ended.</summary>
    Running,

    /// <summary>It has returned, even if its token was cancelled.</summary>
    Succeeded,

    /// <summary>It has thrown an exception. The log of its instance has it.</summary>
    Failed,

    /// <summary>It has thrown an exception after its token was cancelled.</summary>
    Cancelled,

    /// <summary>Its instance has crashed, or was cut off.</summary>
    Interrupted,
}
