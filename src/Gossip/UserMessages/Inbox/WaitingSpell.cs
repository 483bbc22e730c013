namespace Gossip.UserMessages.Inbox;

/// <summary>Measures for how long a member has been keeping senders waiting. Has no I/O or clock.</summary>
/// <param name="longestGap">Waits that are at most this far apart are one spell.</param>
internal sealed class WaitingSpell(TimeSpan longestGap)
{
    private TimeSpan _began;
    private TimeSpan? _ended;

    public TimeSpan Duration => (_ended ?? _began) - _began;

    /// <summary>Records a wait. None may end before an earlier one.</summary>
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
