using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Maps;

/// <summary>Why a copy lacks a version.</summary>
internal enum Absence
{
    /// <summary>It may never have had it, and has to take it.</summary>
    Missed,

    /// <summary>It has had it, or a later one. So the entry was removed or evicted, or has expired.</summary>
    Ended,

    /// <summary>It has forgotten a later removal, and cannot tell whether that was of this key.</summary>
    InDoubt,
}

/// <summary>
/// Tells a version that a copy has missed from one that it has had and forgotten. This class is for the eventual map, which keeps no
/// record: whatever a copy lacks, it has missed. Guarded by <see cref="MapReplica"/>.
/// </summary>
internal class MapCoverage
{
    public static MapCoverage None { get; } = new();

    /// <summary>Judges a version that this copy lacks.</summary>
    public virtual Absence ExplainHere(MapEntry entry) => Absence.Missed;

    /// <summary>Judges a version that a linked member lacks.</summary>
    public virtual Absence ExplainThere(MapLink link, MapEntry entry) => Absence.Missed;

    /// <summary>Returns whether a member has said which writes it has had.</summary>
    public virtual bool IsKnownOf(MapLink link) => false;

    /// <summary>Returns whether a member has got all that this copy had before the link.</summary>
    public virtual bool HasCompared(MapLink link) => false;

    /// <summary>Returns whether a comparison that ends may be one with a copy that was discarded since.</summary>
    public virtual bool IsOutdated(MapLink link) => false;

    public virtual void Linked(MapLink link)
    {
    }

    /// <summary>This copy is about to send a member what differs.</summary>
    public virtual void BeginComparison(MapLink link)
    {
    }

    /// <summary>A comparison has brought all that the member had at its start.</summary>
    public virtual void CompleteComparison(MapLink link)
    {
    }

    public virtual void Received(MapLink link, MapEntry entry)
    {
    }

    /// <summary>This copy has dropped an entry of a member.</summary>
    public virtual void Refused(MapLink link)
    {
    }

    /// <summary>This copy has loaded a snapshot, which had forgotten the removals up to a time.</summary>
    public virtual void LoadedSnapshot(long forgotten)
    {
    }

    /// <summary>This copy has loaded a version from a snapshot or a journal.</summary>
    public virtual void Loaded(Stamp stamp)
    {
    }

    /// <summary>This copy forgets a removal or a lapse with this stamp.</summary>
    public virtual void Forget(long time)
    {
    }
}
