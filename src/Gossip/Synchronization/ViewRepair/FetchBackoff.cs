using Gossip.Scheduling;

namespace Gossip.Synchronization.ViewRepair;

/// <summary>What a fetch has brought.</summary>
internal enum FetchResult
{
    /// <summary>The other node has not answered, or its answer was refused.</summary>
    Failed,

    /// <summary>The other node knows nothing that this one has missed.</summary>
    Nothing,

    /// <summary>Updates, which are pushed on like any others, or word of members that were in doubt.</summary>
    Updates,

    /// <summary>Arrivals of a join storm, which only reach the neighbours if this node offers them.</summary>
    Batch,
}

/// <summary>
/// Decides how long a node waits before it compares views again: exponential back-off after each fetch in vain, until one succeeds
/// (protocol section 10). This type has no clock: its user passes timestamps.
/// </summary>
internal sealed class FetchBackoff(TimeProvider time, long started)
{
    /// <summary>In steps. With up to 100 members on a local network, that is still less than a probe interval.</summary>
    private const int LongestWait = 8;

    /// <summary>A node that rests spends a quarter of its time on fetches.</summary>
    private const int RestPerFetchTime = 3;

    /// <summary>In steps: the wait after the next fetch in vain.</summary>
    private int _nextWait = 1;

    /// <summary>When the next comparison may begin.</summary>
    public long Until { get; private set; } = started;

    public void Note(FetchResult result, long now, TimeSpan step)
    {
        if (result is FetchResult.Updates or FetchResult.Batch)
        {
            _nextWait = 1;
            Until = now;
            return;
        }

        Until = time.After(now, _nextWait * step);
        _nextWait = Math.Min(2 * _nextWait, LongestWait);
    }

    /// <summary>Waits in proportion to the duration of a fetch, unless the back-off is longer.</summary>
    public void Rest(long now, TimeSpan duration) => Until = Math.Max(Until, time.After(now, RestPerFetchTime * duration));
}
