using Gossip.Scheduling;

namespace Gossip.Members;

/// <summary>
/// Remembers that this node was short of processor time, and limits its checks of other nodes' news meanwhile. Such a node is often on time for a
/// whole probe, so its health score recovers long before its machine does (protocol section 10).
/// </summary>
internal sealed class RecentLateness(GossipOptions options)
{
    /// <summary>In probe intervals. At the highest health score, that is still several probes.</summary>
    private const int Remembered = 30;

    /// <summary>This many checks are never refused together, so a few crashes are known as soon as ever.</summary>
    private const int FewChecks = 8;

    /// <summary>The probe intervals for each further check. A check can cost as much as ten probes that are answered.</summary>
    private const int IntervalsPerCheck = 4;

    private long _until = long.MinValue;

    /// <summary>When the checks so far no longer count.</summary>
    private long _spentUntil = long.MinValue;

    public bool IsRecent => Time.GetTimestamp() < _until;

    private TimeProvider Time => options.TimeProvider;

    /// <summary>Notes how long after its time a wait has ended.</summary>
    public void Add(TimeSpan lateness)
    {
        if (options.Rules.YieldWhenLate && lateness > options.ProbeTimeout / 2)
        {
            _until = Time.After(Time.GetTimestamp(), Remembered * options.ProbeInterval);
        }
    }

    /// <summary>Counts a check of a suspect, a verdict or a claim. When hundreds of members change together, every node would check each of them.</summary>
    /// <returns>Whether to make the check now.</returns>
    public bool TryCheck()
    {
        if (!IsRecent)
        {
            return true;
        }

        (long now, TimeSpan cost) = (Time.GetTimestamp(), IntervalsPerCheck * options.ProbeInterval);
        long spentUntil = Time.After(Math.Max(_spentUntil, now), cost);
        bool isAllowed = spentUntil <= Time.After(now, FewChecks * cost);
        _spentUntil = isAllowed ? spentUntil : _spentUntil;
        return isAllowed;
    }
}
