using Gossip.Messaging.Links;

namespace Gossip.Messaging.Majority;

/// <summary>
/// Notes the times at which this instance and another must not both serve: this one takes the other for ended, or neither it nor one that
/// it is in touch with reaches the other. Times are ticks of a <see cref="RunningClock"/>.
/// </summary>
/// <param name="together">When the other was last reached; 0 if the two sides have never met.</param>
internal sealed class Separation(long together)
{
    private long _together = together;
    private (long From, long To)? _takenForEnded;
    private (long From, long To)? _untold;

    public void TakeForEnded(long now) => _takenForEnded = (_takenForEnded?.From ?? now, now);

    /// <summary>The other instance is reached now.</summary>
    public void End(long now)
    {
        // What a third instance says can be a lease old, at the beginning and at the end.
        long from = Math.Min(_together + Contact.Lease, _takenForEnded?.From ?? long.MaxValue);
        long to = Math.Max(now - Contact.Lease, _takenForEnded?.To ?? 0);
        if (to - from > (_untold?.To - _untold?.From ?? 0))
        {
            _untold = (from, to);
        }

        _together = now;
        _takenForEnded = null;
    }

    /// <summary>Returns the longest one that has ended since the last call.</summary>
    public (long From, long To)? Take()
    {
        (long, long)? untold = _untold;
        _untold = null;
        return untold;
    }
}
