using Gossip.Scheduling;

namespace Gossip.Messaging.Links;

/// <summary>Counts how often a member has lately crashed or lost its link, across its restarts. Can be called from any thread.</summary>
internal sealed class FailureStreak
{
    /// <summary>One fault can end two links.</summary>
    private const int FailuresForProbation = 3;

    /// <summary>This long without a failure ends the streak.</summary>
    private static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private int _count;
    private long _end = long.MinValue;

    /// <summary>The timestamp until which the member counts as one that keeps failing.</summary>
    public long ProbationEnd
    {
        get
        {
            lock (_gate)
            {
                return _count >= FailuresForProbation ? _end : long.MinValue;
            }
        }
    }

    /// <summary>Whether the member has failed lately, if only once.</summary>
    public bool IsOpen(long now) => now < Volatile.Read(ref _end);

    public void Add(TimeProvider time)
    {
        lock (_gate)
        {
            long now = time.GetTimestamp();
            _count = now < _end ? Math.Min(_count + 1, FailuresForProbation) : 1;
            _end = time.After(now, Memory);
        }
    }
}
