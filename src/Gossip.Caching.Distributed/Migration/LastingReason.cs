namespace Gossip.Caching.Distributed.Migration;

/// <summary>Reports a reason to wait once it has lasted for a while. Short waits are part of every move.</summary>
internal sealed class LastingReason(TimeSpan patience, Action<string> log, TimeProvider time)
{
    private string? _present;
    private long _since;
    private volatile string? _reported;

    /// <summary>The present reason, if it has lasted. Can be read from any thread.</summary>
    public string? Reported => _reported;

    /// <summary>Called again and again by one loop, with <see langword="null"/> while nothing waits.</summary>
    public void Note(string? reason)
    {
        if (reason != _present)
        {
            _present = reason;
            _since = time.GetTimestamp();
            _reported = null;
        }

        if (reason is not null && _reported is null && time.GetElapsedTime(_since) >= patience)
        {
            _reported = reason;
            log(reason);
        }
    }
}
