using Gossip.Simulation.Scheduling;

namespace Gossip.Simulation.Timing;

/// <summary>
/// A clock that stops while work runs, and then jumps to the next event.
/// It starts at 2030-01-01T00:00:00Z, has a resolution of 100 ns, and uses UTC.
/// </summary>
internal sealed class VirtualTimeProvider : TimeProvider, INetworkClock
{
    private static readonly DateTimeOffset s_start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    // Not zero, because some code uses a timestamp of zero for "never".
    private const long TimestampAtStart = TimeSpan.TicksPerHour;

    private readonly EventHeap _events = new();
    private readonly SimulationScheduler _scheduler;

    internal VirtualTimeProvider(SimulationScheduler scheduler) => _scheduler = scheduler;

    /// <inheritdoc />
    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    /// <inheritdoc />
    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    /// <summary>Virtual time since the start, in ticks of 100 ns.</summary>
    public long Now { get; private set; }

    /// <inheritdoc />
    public bool IsSingleThreaded => true;

    /// <summary>The number of timer callbacks so far.</summary>
    internal long TimersFired { get; private set; }

    /// <summary>The number of waiting events.</summary>
    internal int PendingEvents => _events.Count;

    /// <inheritdoc />
    public override DateTimeOffset GetUtcNow() => s_start.AddTicks(Now);

    /// <inheritdoc />
    public override long GetTimestamp() => TimestampAtStart + Now;

    /// <inheritdoc />
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        ArgumentNullException.ThrowIfNull(callback);
        var timer = new VirtualTimer(this, callback, state);

        // If this call throws in the constructor of a PeriodicTimer, its finalizer ends the process. So only the next step throws.
        // A timer that fires once must throw here, because a wait for it would hang.
        bool mayBePeriodic = period > TimeSpan.Zero || dueTime == Timeout.InfiniteTimeSpan;
        if (mayBePeriodic && !OnOwnerThread)
        {
            _scheduler.ReportIfElsewhere("A timer was set");
        }
        else
        {
            timer.Change(dueTime, period);
        }

        return timer;
    }

    /// <summary>Returns the time after a span from now, in ticks since the start, but at most the last time that has a date.</summary>
    internal long After(TimeSpan span) => Now + Math.Min(span.Ticks, (DateTimeOffset.MaxValue - s_start).Ticks - Now);

    /// <inheritdoc />
    public void AdoptCaller() => _scheduler.AdoptBetweenSteps();

    /// <summary>Schedules or moves an event. If the time is in the past, the event is due now.</summary>
    public void Schedule(ScheduledEvent scheduled, long due)
    {
        _scheduler.RequireOwnerThread("A timer was set");
        _events.Schedule(scheduled, Math.Max(due, Now));
    }

    /// <summary>Cancels an event.</summary>
    public bool Unschedule(ScheduledEvent scheduled)
    {
        _scheduler.RequireOwnerThread("A timer was stopped");
        return _events.Remove(scheduled);
    }

    /// <summary>Does nothing, because the simulation has one thread.</summary>
    public void Enter()
    {
    }

    /// <summary>Does nothing, because the simulation runs the events.</summary>
    public void Exit()
    {
    }

    /// <summary>Whether the caller is on the simulation's thread, which alone may access the heap.</summary>
    internal bool OnOwnerThread => _scheduler.OnOwnerThread;

    /// <summary>Makes the next step throw, because the caller is on another thread. Does not throw itself.</summary>
    internal void ReportEscape(string deed) => _scheduler.ReportIfElsewhere(deed);

    /// <summary>Moves the clock to the next event that is due before a limit, and runs it.</summary>
    /// <returns>Whether there was one.</returns>
    internal bool TryFireNext(long limit)
    {
        long due = _events.FirstDue;
        if (_events.Count == 0 || due > limit)
        {
            return false;
        }

        MoveTo(due);
        _scheduler.CountRun();
        _events.Pop().Fire();
        return true;
    }

    /// <summary>Moves the clock forward.</summary>
    internal void MoveTo(long ticks)
    {
        if (ticks > Now)
        {
            Now = ticks;
            _scheduler.ClockMoved();
        }
    }

    /// <summary>Counts a call of a timer callback.</summary>
    internal void CountTimer() => TimersFired++;

    /// <summary>Removes all events.</summary>
    internal void Clear() => _events.Clear();
}
