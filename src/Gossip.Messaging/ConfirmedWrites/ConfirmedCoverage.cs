using Gossip.Messaging.Entries;
using Gossip.Messaging.Maps;

namespace Gossip.Messaging.ConfirmedWrites;

/// <summary>
/// Keeps the <see cref="Coverage"/> of this copy and of each link, from what the map reports. Guarded by <see cref="MapReplica"/>.
/// </summary>
internal sealed class ConfirmedCoverage(MapState map, Coverage own) : MapCoverage
{
    public override Absence ExplainHere(MapEntry entry)
    {
        map.AssertLocked();
        if (entry.Stamp.Writer == map.Self)
        {
            own.Cover(map.Self, map.Now - 1);
        }

        return own.Explain(entry);
    }

    public override Absence ExplainThere(MapLink link, MapEntry entry) => link.Coverage.Theirs?.Explain(entry) ?? Absence.Missed;

    public override bool IsKnownOf(MapLink link) => link.Coverage.Theirs is not null;

    public override bool HasCompared(MapLink link) => link.Dialogue.HasCompared;

    public override bool IsOutdated(MapLink link) => link.Coverage.IsOutdated;

    public override void Linked(MapLink link) =>
        link.Notes = new ConfirmedLink(new MapDialogue(map, link), new LinkCoverage(map, link, own));

    public override void BeginComparison(MapLink link) => link.Coverage.Tell();

    public override void CompleteComparison(MapLink link) => link.Coverage.Complete();

    public override void Received(MapLink link, MapEntry entry) => link.Coverage.Received(entry);

    public override void Refused(MapLink link) => link.Coverage.HasRefused = true;

    public override void LoadedSnapshot(long forgotten) => own.Load(forgotten);

    public override void Loaded(Stamp stamp) => own.See(stamp);

    public override void Forget(long time) => own.Forget(time);
}
