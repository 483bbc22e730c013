using Gossip.Load.JoinStorms;
using Gossip.Members;
using Gossip.Scheduling;

namespace Gossip.Load;

/// <summary>
/// Reports this node's load as <see cref="LoadStates"/> (protocol section 10). The other parts tell it how late their waits have ended,
/// and ask it before they do optional work.
/// </summary>
internal sealed class NodeLoad(GossipOptions options, MemberTable table, JoinStorm storm)
{
    /// <summary>
    /// In probe intervals: how long lateness counts. A node that is short of processor time is often on time for a whole probe, so its
    /// health score recovers long before its machine does.
    /// </summary>
    private const int IntervalsLate = 30;

    private long _lateUntil = long.MinValue;

    /// <summary>Limits the work that is delayed instead of left out.</summary>
    public WorkBudget Budget { get; } = new(options, table);

    public LoadStates States
    {
        get
        {
            LoadStates states = LoadStates.None;
            if (IsLarge)
            {
                states |= LoadStates.Large;
            }

            if (Time.GetTimestamp() < _lateUntil)
            {
                states |= LoadStates.Late;
            }

            if (storm.State.WithholdsArrivals())
            {
                states |= LoadStates.JoinStorm;
            }

            if (IsLarge && Budget.HasRepeatedSigns)
            {
                bool hasMetStorm = storm.LastArrival >= Budget.ShortSince;
                states |= hasMetStorm ? LoadStates.Overloaded | LoadStates.OverloadedByStorm : LoadStates.Overloaded;
            }

            return states;
        }
    }

    private bool IsLarge => ClusterScale.IsLarge(table.Count);

    private TimeProvider Time => options.TimeProvider;

    /// <summary>Returns whether the <see cref="LoadTable"/> asks for a response now.</summary>
    public bool Requires(LoadResponse response)
    {
        LoadStates needed = LoadTable.StatesFor(response);
        return (States & needed) == needed;
    }

    /// <summary>Notes how long after its time a wait of the prober has ended.</summary>
    public void NoteLateness(TimeSpan lateness)
    {
        options.Strand.AssertCurrent();
        Budget.NoteLateness(lateness);
        if (options.Rules.YieldWhenLate && lateness > options.ProbeTimeout / 2)
        {
            _lateUntil = Time.After(Time.GetTimestamp(), IntervalsLate * options.ProbeInterval);
        }
    }

    /// <summary>
    /// Notes the end of a wait on the thread pool. The work of a large cluster can keep the pool busy, which the prober's timers do not
    /// show.
    /// </summary>
    public void NoteWait(long due)
    {
        if (IsLarge)
        {
            NoteLateness(Time.GetElapsedTime(due));
        }
    }
}
