namespace Gossip.TestSupport;

/// <summary>Real time at a tenth of its speed, for a test that must not reach a timeout that is a constant of the product.</summary>
internal sealed class SlowTime : TimeProvider
{
    private const int Factor = 10;

    /// <inheritdoc />
    public override long GetTimestamp() => base.GetTimestamp() / Factor;

    /// <inheritdoc />
    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
        new SlowTimer(base.CreateTimer(callback, state, Stretch(dueTime), Stretch(period)));

    // Timers take at most 49 days, and a negative time means never.
    private static TimeSpan Stretch(TimeSpan time) => time > TimeSpan.Zero && time < TimeSpan.FromDays(1) ? time * Factor : time;

    private sealed class SlowTimer(ITimer timer) : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => timer.Change(Stretch(dueTime), Stretch(period));

        public void Dispose() => timer.Dispose();

        public ValueTask DisposeAsync() => timer.DisposeAsync();
    }
}
