namespace Gossip.Simulation.Timing;

/// <summary>
/// A timer in virtual time. It follows the rules of <see cref="Timer"/>, but has a resolution of a tick instead of a millisecond:
/// with a period of zero or <see cref="Timeout.InfiniteTimeSpan"/> it fires once, with a due time of zero as soon as ready work is done.
/// </summary>
internal sealed class VirtualTimer : ScheduledEvent, ITimer
{
    private const long LongestMilliseconds = 0xfffffffe;

    private readonly VirtualTimeProvider _time;
    private readonly TimerCallback _callback;
    private readonly object? _state;
    private long _period;
    private volatile bool _disposed;

    internal VirtualTimer(VirtualTimeProvider time, TimerCallback callback, object? state)
    {
        _time = time;
        _callback = callback;
        _state = state;
    }

    /// <inheritdoc />
    public bool Change(TimeSpan dueTime, TimeSpan period)
    {
        bool starts = IsFinite(dueTime, nameof(dueTime));
        bool repeats = IsFinite(period, nameof(period)) && period > TimeSpan.Zero;
        if (_disposed)
        {
            return false;
        }

        _period = repeats ? period.Ticks : 0;
        if (starts)
        {
            _time.Schedule(this, _time.Now + Math.Max(dueTime.Ticks, 0));
        }
        else
        {
            _time.Unschedule(this);
        }

        return true;
    }

    /// <inheritdoc />
    public void Dispose()
    {
        if (_disposed)
        {
            return;
        }

        _disposed = true;

        // On another thread, the timer is removed when it would have fired.
        if (_time.OnOwnerThread)
        {
            _time.Unschedule(this);
        }
        else if (Thread.CurrentThread.IsThreadPoolThread)
        {
            // WaitAsync and a cancelled Task.Delay call this where an exception would end the process.
            // Other threads are not reported, because the finalizer of PeriodicTimer calls this too.
            _time.ReportEscape("A timer was stopped");
        }
    }

    /// <inheritdoc />
    public ValueTask DisposeAsync()
    {
        Dispose();
        return ValueTask.CompletedTask;
    }

    /// <inheritdoc />
    internal override void Fire()
    {
        if (_disposed)
        {
            return;
        }

        // Scheduled before the callback, because the callback may change or dispose the timer.
        if (_period > 0)
        {
            _time.Schedule(this, _time.Now + _period);
        }

        _time.CountTimer();
        _callback(_state);
    }

    private static bool IsFinite(TimeSpan span, string parameter)
    {
        long milliseconds = (long)span.TotalMilliseconds;
        ArgumentOutOfRangeException.ThrowIfLessThan(milliseconds, -1, parameter);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(milliseconds, LongestMilliseconds, parameter);
        return milliseconds != -1;
    }
}
