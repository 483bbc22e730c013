namespace Gossip.UserMessages.Broadcasts;

/// <summary>
/// How many bytes may be on their way to a member, and how long its answer may take. The window shrinks on loss, and already when round
/// trips grow, as in LEDBAT (RFC 6817). So broadcasts do not fill the network's queues, in which probes would wait too.
/// Round trips that also fall by themselves show jitter, which a smaller window would not cure.
/// </summary>
internal sealed class SendWindow(TimeSpan probeTimeout)
{
    private const int Smallest = 1024;
    private const int Largest = 64 << 10;

    /// <summary>Above the resolution of Windows' timers.</summary>
    private static readonly TimeSpan s_shortestTimeout = TimeSpan.FromMilliseconds(20);

    private TimeSpan? _fastest;
    private TimeSpan _smoothed;
    private TimeSpan _latest;

    /// <summary>By how much a round trip is shorter than the one before, on average. A growing queue makes them only longer.</summary>
    private TimeSpan _jitter;

    /// <summary>Until then, shorter round trips come from a smaller window.</summary>
    private TimeSpan _drainsUntil;
    private TimeSpan _shrunk = TimeSpan.MinValue;

    public int Bytes { get; private set; } = Smallest;

    /// <summary>How long a broadcast's caller waits for the member.</summary>
    public TimeSpan Patience => probeTimeout + (4 * _smoothed);

    /// <summary>Returns the wait for an answer. It grows slowly, so that about ten attempts fit into the patience.</summary>
    /// <param name="waited">The time since the first attempt.</param>
    public TimeSpan TimeoutAfter(TimeSpan waited) =>
        s_shortestTimeout + (2 * (_smoothed + _jitter)) + TimeSpan.FromTicks(Math.Min(waited.Ticks / 6, probeTimeout.Ticks));

    public void Answered(TimeSpan roundTrip, int bytes, TimeSpan now)
    {
        if (_fastest is not null && now - roundTrip >= _drainsUntil)
        {
            _jitter += (TimeSpan.FromTicks(Math.Max(0, (_latest - roundTrip).Ticks)) - _jitter) / 8;
        }

        _latest = roundTrip;
        _smoothed = _fastest is null ? roundTrip : ((3 * _smoothed) + roundTrip) / 4;

        // Creeps up, because a route can become longer for good.
        _fastest = _fastest is { } fastest && fastest < roundTrip ? fastest + ((roundTrip - fastest) / 1024) : roundTrip;
        TimeSpan tolerated = (probeTimeout / 10) + TimeSpan.FromTicks(Math.Min(4 * _jitter.Ticks, probeTimeout.Ticks / 2));
        if (roundTrip - _fastest > tolerated)
        {
            Shrink(now - roundTrip, now);
        }
        else if (bytes >= Bytes / 8)
        {
            // A trickle says nothing about what the path can carry.
            Bytes = Math.Min(Largest, Bytes + (bytes / 2));
        }
    }

    /// <summary>Halves the window, once for all that was under way together.</summary>
    public void Shrink(TimeSpan sent, TimeSpan now)
    {
        if (sent >= _shrunk)
        {
            _shrunk = now;
            if (Bytes > Smallest)
            {
                _drainsUntil = now + _smoothed;
            }

            Bytes = Math.Max(Smallest, Bytes / 2);
        }
    }
}
