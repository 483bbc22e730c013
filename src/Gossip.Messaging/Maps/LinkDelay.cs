using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Tells when a message was sent, by this member's <see cref="MapClock.Age"/>. The fastest message so far counts as having taken no time. So an entry
/// that waited for a paused member does not live longer there.
/// </summary>
internal sealed class LinkDelay
{
    /// <summary>Two clocks drift apart by less than one tick in this many.</summary>
    private const long Drift = 2000;

    private (long Offset, long At)? _fastest;

    /// <param name="sent">The age of the sender when it sent the message.</param>
    /// <param name="now">The age of this member.</param>
    public long ToOwnAge(long sent, long now)
    {
        if (_fastest is { } known && known.Offset + ((now - known.At) / Drift) is var offset && offset < now - sent)
        {
            return sent + offset;
        }

        _fastest = (now - sent, now);
        return now;
    }
}
