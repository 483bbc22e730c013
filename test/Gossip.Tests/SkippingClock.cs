namespace Gossip.Tests;

/// <summary>The system's clock, on which a test lets one timeout pass when it chooses. All other timeouts keep their length.</summary>
/// <param name="timeout">Timers that are created with exactly this time are the ones to skip.</param>
internal sealed class SkippingClock(TimeSpan timeout) : TimeProvider
{
    private readonly Lock _gate = new();
    private readonly List<ITimer> _waiting = [];
    private bool _skips;

    /// <summary>Fires the timers that wait for the timeout. Later ones fire immediately.</summary>
    public void Skip()
    {
        lock (_gate)
        {
            _skips = true;
            _waiting.ForEach(timer => timer.Change(TimeSpan.Zero, Timeout.InfiniteTimeSpan));
        }
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        if (dueTime != timeout)
        {
            return base.CreateTimer(callback, state, dueTime, period);
        }

        lock (_gate)
        {
            // Until it is skipped, the timeout never passes: a test cannot succeed by waiting for it.
            ITimer timer = base.CreateTimer(callback, state, _skips ? TimeSpan.Zero : Timeout.InfiniteTimeSpan, period);
            _waiting.Add(timer);
            return timer;
        }
    }
}
