using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Estimates when a peer sent a message, by this member's monotonic clock (<see cref="MapClock.Age"/>). It assumes that the
/// fastest message so far took no time. An entry's remaining lifetime counts from that moment, so an entry that was delayed, for example
/// because this member was paused, does not live longer here.
/// </summary>
internal sealed class SendTimeEstimator
{
    /// <summary>The assumed bound on clock drift: the clocks of two machines diverge by less than one tick in this many (0.05 %).</summary>
    private const long TicksPerTickOfDrift = 2000;

    private (long Offset, long At)? _fastest;

    /// <summary>
    /// Converts the time at which a message was sent from the sender's monotonic clock to this member's. The result is never later than
    /// now.
    /// </summary>
    /// <param name="sent">The sender's <see cref="MapClock.Age"/> when it sent the message.</param>
    /// <param name="now">This member's <see cref="MapClock.Age"/>.</param>
    public long ToOwnAge(long sent, long now)
    {
        if (_fastest is { } known && known.Offset + ((now - known.At) / TicksPerTickOfDrift) is var offset && offset < now - sent)
        {
            return sent + offset;
        }

        _fastest = (now - sent, now);
        return now;
    }
}
