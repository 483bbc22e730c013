using System.Runtime.CompilerServices;

namespace Gossip.Simulation.Exploration.Invariants;

/// <summary>A watch reports a restart exactly if the run of a member differs from the last reported one, and is later.</summary>
internal sealed class RestartsHaveHappened : Invariant
{
    private readonly ConditionalWeakTable<WatchedNode, Dictionary<string, uint>> _told = [];

    public override string Name => "restarts have happened";

    public override void OnEventTold(WatchedNode node, NodeEvent told)
    {
        if (told is not (MemberJoined or MemberUpdated) || told.Member.RunId is not { } run)
        {
            return;
        }

        Dictionary<string, uint> runs = _told.GetOrCreateValue(node);
        string name = told.Member.Name;
        if (told is MemberUpdated updated && runs.TryGetValue(name, out uint before))
        {
            if (updated.IsRestart != (run != before))
            {
                Break(node, $"{updated} follows run {before}, and has run {run}.");
            }
            else if (updated.IsRestart && LifeOf(name, run) < LifeOf(name, before))
            {
                Break(node, $"{updated} leads from life {LifeOf(name, before)} back to life {LifeOf(name, run)}.");
            }
        }

        runs[name] = run;
    }

    /// <summary>Returns the run of a member that a node's watch has reported last.</summary>
    public uint? RunAt(WatchedNode node, string member) => _told.GetOrCreateValue(node).TryGetValue(member, out uint run) ? run : null;

    private int LifeOf(string name, uint run) => Monitor.LivesOf(name).TakeWhile(life => life.RunId != run).Count() + 1;
}
