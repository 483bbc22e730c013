namespace Gossip.Caching.Distributed.Migration;

/// <summary>Reports the reason of a wait once the wait has lasted for a while. Short waits are part of every move.</summary>
internal sealed class LastingReason(TimeSpan patience, Action<string> log, TimeProvider time)
{
    private long? _since;
    private volatile string? _reported;

    /// <summary>The present reason, if the wait has lasted. Can be read from any thread.</summary>
    public string? Reported => _reported;

    /// <summary>Called again and again by one loop, with <see langword="null"/> while nothing waits.</summary>
    public void Note(string? reason)
    {
        if (reason is null)
        {
            _since = null;
            _reported = null;
            return;
        }

        _since ??= time.GetTimestamp();
        if (reason != _reported && time.GetElapsedTime(_since.Value) >= patience)
        {
            _reported = reason;
            log(reason);
        }
    }
}
