namespace Gossip.Jobs;

/// <summary>The settings of a job with a schedule.</summary>
public sealed class ScheduledJobOptions : JobOptions
{
    /// <summary>Which due times run late, if several have passed while the job was moving or still running. Default: the latest.</summary>
    public CatchUp CatchUp { get; set; }

    /// <summary>How late a run may begin; at least a second. A due time that is older is skipped. Default: no limit.</summary>
    public TimeSpan? MaximumDelay { get; set; }

    /// <summary>
    /// How long a run may continue when the job has to leave this instance, before its token is cancelled; zero to a day. Default: 5 seconds. The
    /// host's <c>ShutdownTimeout</c> limits it too.
    /// </summary>
    public TimeSpan TimeToFinish { get; set; } = TimeSpan.FromSeconds(5);

    internal override void Validate()
    {
        base.Validate();
        Require(Enum.IsDefined(CatchUp), nameof(CatchUp), CatchUp, "Latest or All");
        Require(MaximumDelay is null or { TotalSeconds: >= 1 }, nameof(MaximumDelay), MaximumDelay, "at least a second, or null");
        Require(TimeToFinish is { Ticks: >= 0, TotalDays: <= 1 }, nameof(TimeToFinish), TimeToFinish, "a time from zero to a day");
    }
}

/// <summary>Which of several missed due times run late.</summary>
public enum CatchUp
{
    /// <summary>Only the latest. The others are skipped, and this is logged.</summary>
    Latest,

    /// <summary>All, one after the other, the oldest first.</summary>
    All,
}
