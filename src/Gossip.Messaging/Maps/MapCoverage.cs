using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Why one copy of a map lacks a version of an entry that another copy has. It decides whether the version is copied or discarded.
/// </summary>
internal enum AbsenceReason
{
    /// <summary>The copy may never have received the version, so it must be given it.</summary>
    Missed,

    /// <summary>
    /// The copy once had this version or a later one. So the entry was removed or evicted, or has expired, and must not come back.
    /// </summary>
    Ended,

    /// <summary>
    /// The copy cannot tell whether it missed the version: it has dropped a later tombstone, which may have been for this key. The
    /// version is discarded, because keeping it could undo a removal.
    /// </summary>
    InDoubt,
}

/// <summary>
/// Decides whether a copy that lacks an entry has missed the write, or has removed the entry and dropped its tombstone since. This base
/// class is for an eventually consistent map, which keeps no record, and always answers "missed". With confirmed writes, a subclass keeps
/// a version vector. Guarded by <see cref="MapReplica"/>.
/// </summary>
internal class MapCoverage
{
    public static MapCoverage None { get; } = new();

    /// <summary>
    /// Returns why the local copy lacks a version that a peer has sent: it missed the write, it has removed the entry, or it cannot tell.
    /// </summary>
    public virtual AbsenceReason ExplainHere(MapEntry entry) => AbsenceReason.Missed;

    /// <summary>
    /// Returns why a peer lacks a version that the local copy has: it missed the write, it has removed the entry, or that is not known.
    /// </summary>
    public virtual AbsenceReason ExplainThere(MapLink link, MapEntry entry) => AbsenceReason.Missed;

    /// <summary>Returns whether a peer has sent its version vector, which says which writes it has ever received.</summary>
    public virtual bool HasVectorOf(MapLink link) => false;

    /// <summary>Returns whether a full comparison has given a peer all entries that this copy had before the two connected.</summary>
    public virtual bool HasCompared(MapLink link) => false;

    /// <summary>
    /// Returns whether the running comparison with a peer may have begun before the local copy was emptied for lack of memory. Its end
    /// then does not prove that this copy has the peer's entries.
    /// </summary>
    public virtual bool IsOutdated(MapLink link) => false;

    /// <summary>Called when a peer begins to replicate the map with this member, to set up the state that is kept for that peer.</summary>
    public virtual void Linked(MapLink link)
    {
    }

    /// <summary>
    /// Called before this copy sends a peer the entries in which the two differ. With confirmed writes, it sends its version vector
    /// first.
    /// </summary>
    public virtual void BeginComparison(MapLink link)
    {
    }

    /// <summary>
    /// Called when a comparison has brought this copy all entries that the peer had at its start. With confirmed writes, the peer's
    /// version vector can then be merged into the local one.
    /// </summary>
    public virtual void CompleteComparison(MapLink link)
    {
    }

    /// <summary>Called when this copy accepts a version of an entry from a peer, so that the write can be recorded as received.</summary>
    public virtual void Received(MapLink link, MapEntry entry)
    {
    }

    /// <summary>
    /// Called when this copy has rejected an entry from a peer, because the map is full or the timestamp is too far ahead. It must then
    /// not claim to have all writes of that peer.
    /// </summary>
    public virtual void Refused(MapLink link)
    {
    }

    /// <summary>
    /// Records that this copy was loaded from a snapshot, which no longer has the tombstones with timestamps up to the given time.
    /// </summary>
    public virtual void LoadedSnapshot(long forgotten)
    {
    }

    /// <summary>
    /// Records that a snapshot or a journal has given this copy the write with this timestamp, and all earlier ones of the same writer.
    /// </summary>
    public virtual void Loaded(Stamp stamp)
    {
    }

    /// <summary>
    /// Records that this copy drops the tombstone of a removed, expired or evicted entry with this timestamp. If it lacks an older entry
    /// later, that may be because of the dropped tombstone.
    /// </summary>
    public virtual void OnTombstoneDropped(long time)
    {
    }
}
