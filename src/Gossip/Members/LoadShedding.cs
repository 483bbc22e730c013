using Gossip.Scheduling;

namespace Gossip.Members;

/// <summary>
/// Decides what a node leaves out when it is short of processor time, or when members change in a flood (protocol section 10). The other
/// parts report how late their waits have ended, and ask here before they do optional work.
/// </summary>
internal sealed class LoadShedding(GossipOptions options, MemberTable table, NewsFlood flood)
{
    /// <summary>For a late node, an accusation costs as much as this many other changes.</summary>
    private const int CostOfAccusation = 4;

    /// <summary>For a strained node, a join costs as much as this many. A few are still no flood.</summary>
    private const int CostOfArrival = 8;

    /// <summary>This many of a node's few links can break together without a sign that hundreds of members have ended.</summary>
    private const int FewLinks = 2;

    /// <summary>
    /// In probe intervals: how long lateness counts. A node that is short of processor time is often on time for a whole probe, so its
    /// health score recovers long before its machine does.
    /// </summary>
    private const int IntervalsLate = 30;

    /// <summary>Probes are most of a node's work at rest. This score leaves three quarters of their time to its streams.</summary>
    private const int StrainedHealthScore = 3;

    private long _lateUntil = long.MinValue;

    /// <summary>Limits the work that is delayed instead of left out.</summary>
    public WorkBudget Budget { get; } = new(options, table);

    /// <summary>Whether this node may have missed an answer itself. The silence of a member then proves little.</summary>
    public bool MayMissAnswers => IsLate;

    /// <summary>Whether this node relays the accusations of others. It always announces its own.</summary>
    public bool RelaysAccusations => !IsOverloaded;

    /// <summary>
    /// Whether this node insists on its name. In a flood, a namesake is most likely its own earlier run, and hundreds of others have one.
    /// </summary>
    public bool InsistsOnName => !flood.IsOn;

    /// <summary>Whether this node asks its seed how far a wave of joins is. All nodes of the wave ask the same one.</summary>
    public bool AsksSeed => !IsStrained;

    /// <summary>
    /// The health score that answered probes lead to. They run on the receiving thread, and are on time even while all streams are stuck.
    /// </summary>
    public int LowestHealthScore => IsStrained ? StrainedHealthScore : 0;

    private bool IsStrained => IsLargeCluster && Budget.IsStrained;

    private bool IsLate => options.TimeProvider.GetTimestamp() < _lateUntil;

    private bool IsOverloaded => IsLate && flood.IsOn;

    private bool IsLargeCluster => table.Count > NewsFlood.Few;

    /// <summary>Notes how long after its time a wait of the prober has ended.</summary>
    public void NoteLateness(TimeSpan lateness)
    {
        Budget.NoteLateness(lateness);
        if (options.Rules.YieldWhenLate && lateness > options.ProbeTimeout / 2)
        {
            _lateUntil = options.TimeProvider.After(options.TimeProvider.GetTimestamp(), IntervalsLate * options.ProbeInterval);
        }
    }

    /// <summary>
    /// Notes the end of a wait on the thread pool. The work of a large cluster can keep the pool busy, which the prober's timers do not
    /// show.
    /// </summary>
    public void NoteWait(long due)
    {
        if (IsLargeCluster)
        {
            NoteLateness(options.TimeProvider.GetElapsedTime(due));
        }
    }

    /// <summary>
    /// Counts a member that joins, returns or moves. A strained node handles a wave so slowly that it would not notice the flood.
    /// </summary>
    /// <returns>Whether the update is left to a batch.</returns>
    public bool NoteArrival(int together) => flood.Add(together, IsStrained ? CostOfArrival : 1);

    /// <summary>Counts the queued accusations towards a flood, if they are a burden to this node.</summary>
    public void NoteAccusations(int queued)
    {
        if (IsLate && IsLargeCluster)
        {
            flood.Add(CostOfAccusation * queued);
        }
    }

    /// <summary>
    /// Returns whether a backlog of updates is left to the probes. Gossiping it would starve this node's streams, and spend its time on
    /// updates that are about to be replaced.
    /// </summary>
    public bool LeavesUpdatesToProbes(int queued) => IsLate && queued > NewsFlood.Few;

    /// <summary>Returns whether the members whose links have broken are left to the probes.</summary>
    public bool LeavesCrashesToProbes(int brokenLinks)
    {
        bool haveManyEnded = brokenLinks > FewLinks && IsLargeCluster;
        return IsOverloaded || (IsLate && haveManyEnded);
    }

    /// <summary>
    /// Returns whether the updates of others are left to gossip, instead of being pushed. In a wave of restarts, each pushed verdict would
    /// make every node check a member that is about to return.
    /// </summary>
    public bool LeavesUpdatesToGossip(int queuedAccusations) => queuedAccusations > NewsFlood.Few && flood.IsOn;

    /// <summary>
    /// Pays for the thorough check of a claim to a name, if that is possible now. After a mass restart, there is a claim to every name.
    /// </summary>
    public bool TryCheckClaim() => !IsOverloaded && Budget.TrySpend(WorkBudget.CostOfCheck);
}
