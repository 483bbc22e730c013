namespace Gossip.InstanceTests.World;

/// <summary>The clock of one process. Its timers wait during a pause, and never fire after its end.</summary>
internal sealed class ProcessClock(VirtualClock clock) : TimeProvider
{
    private readonly List<Action> _held = [];

    /// <summary>Returns how late the next timer fires.</summary>
    public Func<TimeSpan> Lateness { get; init; } = () => TimeSpan.Zero;

    /// <summary>How far its time of day is ahead.</summary>
    public TimeSpan Offset { get; init; }

    public bool IsPaused { get; private set; }

    public bool HasEnded { get; private set; }

    public bool IsRunning => !IsPaused && !HasEnded;

    public override long TimestampFrequency => clock.TimestampFrequency;

    public override TimeZoneInfo LocalTimeZone => clock.LocalTimeZone;

    public override DateTimeOffset GetUtcNow() => clock.GetUtcNow() + Offset;

    public override long GetTimestamp() => clock.GetTimestamp();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        clock.CreateTimer(this, callback, state, dueTime, period);

    public Task WaitAsync(double seconds) => Task.Delay(TimeSpan.FromSeconds(Math.Max(seconds, 0.001)), this);

    /// <summary>Does something now, at the end of the pause, or never.</summary>
    public void WhenRunning(Action action)
    {
        if (IsRunning)
        {
            action();
        }
        else if (!HasEnded)
        {
            _held.Add(action);
        }
    }

    public void Pause() => IsPaused = true;

    public void Resume()
    {
        Action[] held = [.. _held];
        IsPaused = false;
        _held.Clear();
        Array.ForEach(held, WhenRunning);
    }

    public void End()
    {
        HasEnded = true;
        IsPaused = false;
        _held.Clear();
    }
}
