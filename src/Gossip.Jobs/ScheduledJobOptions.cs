namespace Gossip.Jobs;

/// <summary>The settings of a job with a schedule.</summary>
public sealed class ScheduledJobOptions : JobOptions
{
    private TimeSpan? _timeToFinish;

    /// <summary>
    /// Which due times run late, if several have passed while the job was moving or still running. Default: the latest. Due times that
    /// passed while no instance had the job can run late too, if an instance with another scheduled job has kept running.
    /// </summary>
    public CatchUp CatchUp { get; set; }

    /// <summary>How late a run may begin; at least a second. A due time that is older is skipped. Default: no limit.</summary>
    public TimeSpan? MaximumDelay { get; set; }

    /// <summary>
    /// How long a run may continue when the job has to leave this instance, before its token is cancelled; zero to a day. Unless it is set, a run
    /// has the host's whole <c>ShutdownTimeout</c> when the instance stops, and 5 seconds when the job leaves for another reason.
    /// </summary>
    public TimeSpan TimeToFinish
    {
        get => _timeToFinish ?? TimeSpan.FromSeconds(5);
        set => _timeToFinish = value;
    }

    /// <summary>
    /// How often a run begins again after it was cancelled, or lost with its instance. Default: 0. The instance that gets the job next repeats
    /// it, with the same due time. A run counts as cancelled only if it throws after its token was cancelled. One that returns, or that
    /// throws before that, is not repeated.
    /// </summary>
    public int MaximumRepeats { get; set; }

    internal bool UsesShutdownTimeout => _timeToFinish is null;

    internal override void Validate()
    {
        base.Validate();
        Require(Enum.IsDefined(CatchUp), nameof(CatchUp), CatchUp, "Latest or All");
        Require(MaximumDelay is null or { TotalSeconds: >= 1 }, nameof(MaximumDelay), MaximumDelay, "at least a second, or null");
        Require(TimeToFinish is { Ticks: >= 0, TotalDays: <= 1 }, nameof(TimeToFinish), TimeToFinish, "a time from zero to a day");
        Require(MaximumRepeats >= 0, nameof(MaximumRepeats), MaximumRepeats, "0 or more");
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
