namespace Gossip.UserMessages.Inbox;

/// <summary>
/// Measures the length of the current period of backpressure, in which a receiver keeps senders waiting, by joining single waits that
/// follow each other closely. Has no I/O or clock.
/// </summary>
/// <param name="longestGap">Waits that are at most this far apart belong to one period.</param>
internal sealed class BackpressurePeriod(TimeSpan longestGap)
{
    private TimeSpan _began;
    private TimeSpan? _ended;

    public TimeSpan Duration => (_ended ?? _began) - _began;

    /// <summary>
    /// Records a wait, which extends the current period of backpressure, or begins a new one after a long gap. Waits must be recorded in
    /// the order in which they end.
    /// </summary>
    /// <returns>The time that it adds.</returns>
    public TimeSpan Add(TimeSpan from, TimeSpan to)
    {
        if (_ended is not { } ended || from - ended > longestGap)
        {
            _began = from;
            ended = from;
        }

        _ended = to;
        return to - ended;
    }
}
