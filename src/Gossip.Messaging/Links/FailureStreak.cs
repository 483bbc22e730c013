using Gossip.Scheduling;

namespace Gossip.Messaging.Links;

/// <summary>
/// Counts how often a member has recently crashed or lost its link, across its restarts. A member that keeps failing is put on
/// probation: it is reported as unstable, and shards do not move to it. Can be called from any thread.
/// </summary>
internal sealed class FailureStreak
{
    /// <summary>
    /// How many crashes or lost links in a streak put a member on probation, during which it counts as unstable. It is more than two,
    /// because one fault can end two links.
    /// </summary>
    private const int FailuresForProbation = 3;

    /// <summary>
    /// After this long without a crash or a lost link, the member's earlier failures are forgotten, and its probation ends.
    /// </summary>
    private static readonly TimeSpan StreakTimeout = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private int _count;
    private long _end = long.MinValue;

    /// <summary>
    /// The timestamp until which the member counts as unstable, because it has repeatedly crashed or lost its link;
    /// <see cref="long.MinValue"/> if its latest streak is too short for that.
    /// </summary>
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

    /// <summary>Returns whether the member has crashed or lost its link within the last minute, if only once.</summary>
    public bool HasRecentFailure(long now) => now < Volatile.Read(ref _end);

    /// <summary>Records a crash or a lost link of the member, which extends its streak of failures or begins a new one.</summary>
    public void Add(TimeProvider time)
    {
        lock (_gate)
        {
            long now = time.GetTimestamp();
            _count = now < _end ? Math.Min(_count + 1, FailuresForProbation) : 1;
            _end = time.After(now, StreakTimeout);
        }
    }
}
