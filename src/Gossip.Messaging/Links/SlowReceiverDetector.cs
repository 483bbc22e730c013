namespace Gossip.Messaging.Links;

/// <summary>
/// Judges whether a member keeps up with the publishers that wait for it: its link must carry a number of bytes in each second. Bytes of
/// every kind count, so that waiting for a turn on the link makes no member slow. Guarded by <see cref="PeerLink"/>.
/// </summary>
internal sealed class SlowReceiverDetector(long bytesOfSecond, TimeProvider time)
{
    private static readonly TimeSpan s_patience = TimeSpan.FromSeconds(1);

    /// <summary>How many of those bytes the link has carried, and since when publishers need the rest.</summary>
    private long _carried;
    private long? _neededSince;
    private bool _isSlow;

    /// <summary>Returns how long a publisher that needs room should wait at most; zero if it should go on without the member.</summary>
    public TimeSpan TimeToWait()
    {
        TimeSpan rest = s_patience - time.GetElapsedTime(_neededSince ??= time.GetTimestamp());
        _isSlow |= rest < TimeSpan.FromMilliseconds(1); // timers count whole milliseconds
        return _isSlow ? TimeSpan.Zero : rest;
    }

    public void NoteSent(long bytes)
    {
        _carried += bytes;
        if (_carried < bytesOfSecond)
        {
            return;
        }

        // A member that was slow has to do clearly better, or publishers would wait for it again and again.
        _isSlow &= _neededSince is not { } since || time.GetElapsedTime(since) > s_patience / 2;
        _carried = 0;
        _neededSince = _isSlow ? time.GetTimestamp() : null;
    }

    /// <summary>Nothing waits for the member any more.</summary>
    public void NoteCaughtUp()
    {
        _isSlow = false;
        _neededSince = null;
    }
}
