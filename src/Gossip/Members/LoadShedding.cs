namespace Gossip.Members;

/// <summary>
/// Decides what a node leaves out when it is short of processor time, or when members change in a flood (protocol section 10). The other
/// parts report how late their waits have ended, and ask here before they do optional work.
/// </summary>
internal sealed class LoadShedding(GossipOptions options, MemberTable table, NewsFlood flood)
{
    /// <summary>For a late node, an accusation costs as much as this many other changes.</summary>
    private const int CostOfAccusation = 4;

    /// <summary>This many of a node's few links can break together without a sign that hundreds of members have ended.</summary>
    private const int FewLinks = 2;

    private readonly RecentLateness _lateness = new(options);

    /// <summary>Whether this node may have missed an answer itself. The silence of a member then proves little.</summary>
    public bool MayMissAnswers => IsLate;

    /// <summary>Whether this node asks only a few suspects at a time, since each has a timer.</summary>
    public bool AsksFewSuspects => IsLate;

    /// <summary>Whether this node relays the accusations of others. It always announces its own.</summary>
    public bool RelaysAccusations => !IsOverloaded;

    /// <summary>
    /// Whether this node insists on its name. In a flood, a namesake is most likely its own earlier run, and hundreds of others have one.
    /// </summary>
    public bool InsistsOnName => !flood.IsOn;

    private bool IsLate => _lateness.IsRecent;

    private bool IsOverloaded => IsLate && flood.IsOn;

    private bool IsLargeCluster => table.Count > NewsFlood.Few;

    /// <summary>Notes how long after its time a wait of the prober has ended.</summary>
    public void NoteLateness(TimeSpan lateness) => _lateness.Add(lateness);

    /// <summary>
    /// Notes the end of a wait on the thread pool. The work of a large cluster can keep the pool busy, which the prober's timers do not
    /// show.
    /// </summary>
    public void NoteWait(long due)
    {
        if (IsLargeCluster)
        {
            _lateness.Add(options.TimeProvider.GetElapsedTime(due));
        }
    }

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

    /// <inheritdoc cref="RecentLateness.TryCheck"/>
    public bool TryCheck() => _lateness.TryCheck();

    /// <summary>Like <see cref="TryCheck"/>, for a claim to a name. After a mass restart, there is one to every name.</summary>
    public bool TryCheckClaim() => !IsOverloaded && TryCheck();
}
