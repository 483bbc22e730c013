using Gossip.Messaging.Entries;
using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// The buffer for the entries of a snapshot and its journals while they are loaded. All of them are read and verified before the first is
/// merged into the map, so a damaged file changes nothing.
/// </summary>
internal sealed class SnapshotContent(string path, SnapshotHeader header)
{
    /// <summary>
    /// How many entries are merged into the map while its lock is held once. It is small, because lease renewals need the same lock.
    /// </summary>
    private const int PartLength = 1024;

    private Queue<MapEntry> _changed = [];
    private Queue<MapEntry> _saved = [];
    private JournalChanges _changes = [];

    /// <summary>For each instance that wrote any of the entries merged so far, by its id, the timestamp of its newest such entry.</summary>
    private readonly Dictionary<ulong, long> _writers = [];

    public string Path => path;

    public SnapshotHeader Header { get; set; } = header;

    /// <summary>
    /// The timestamp up to which the snapshot's writer had already dropped its tombstones (<see cref="MapImage.Forgotten"/>);
    /// <see langword="null"/> until the snapshot's entries have been read.
    /// </summary>
    public long? Forgotten { get; private set; }

    /// <summary>
    /// Whether the message that this snapshot was loaded is still to be logged. It is set if the file has any entry, even if the map
    /// already has them all.
    /// </summary>
    public bool MustLogLoad { get; set; }

    /// <summary>Whether the merge of the buffered entries into the map has begun.</summary>
    public bool HasBegunMerge { get; private set; }

    /// <summary>
    /// Whether all entries that were read so far have been merged into the map. It is reset when the journals are read again.
    /// </summary>
    public bool IsMerged { get; set; }

    /// <summary>
    /// Stores entries that were read from the disk, for the merge: the changes in the journals, and on the first read also the entries of
    /// the snapshot file itself.
    /// </summary>
    public void Fill(MapImage? image, JournalChanges changes)
    {
        if (image is not null)
        {
            Forgotten = image.Forgotten;
            _saved = new Queue<MapEntry>(image.Entries);
        }

        _changes = changes;
        _changed = new Queue<MapEntry>(changes.Versions);
        IsMerged = false;
    }

    /// <inheritdoc cref="MapReplica.Preview"/>
    public void PreviewIn(MapReplica replica) => replica.Preview(_saved.Concat(_changed), _changes);

    /// <summary>
    /// Merges the next part of the buffered entries into the map. The journals' entries go first, so that no instance ever sees a value of
    /// the snapshot that a journal replaces.
    /// </summary>
    /// <returns>Whether this was the last part.</returns>
    public bool MergePartInto(MapReplica replica)
    {
        HasBegunMerge = true;
        List<MapEntry> part = [];
        while (part.Count < PartLength && (_changed.TryDequeue(out MapEntry? entry) || _saved.TryDequeue(out entry)))
        {
            part.Add(entry);
            _writers[entry.Stamp.Writer] = Math.Max(_writers.GetValueOrDefault(entry.Stamp.Writer), entry.Stamp.Time);
        }

        replica.LoadPart(part, _changes);
        if (_changed.Count + _saved.Count > 0)
        {
            return false;
        }

        replica.EndLoad(Forgotten ?? 0, _writers.Select(writer => new Stamp(writer.Value, writer.Key)), _changes);
        _saved = [];
        _changes = [];
        return true;
    }
}

/// <summary>
/// Describes a valid snapshot without its entries: what the headers of the file and of its journals say, and the file's time and size. It
/// is enough to tell whether the snapshot is outdated, or was replaced.
/// </summary>
/// <param name="JournalIds">The journals that the snapshot lists.</param>
/// <param name="Epoch">Their highest epoch; 0 if they have none, or if epochs are not used.</param>
/// <param name="Written">The time of the file.</param>
/// <param name="Length">Its length.</param>
internal sealed record SnapshotHeader(ulong[] JournalIds, long Epoch, DateTime Written, long Length)
{
    public bool HasJournals => JournalIds is not [];

    /// <summary>
    /// Identifies the snapshot among instances, so that those which share a folder can tell that they have found the same file. It is the
    /// id of the first journal, or is derived from the length if there are no journals.
    /// </summary>
    public ulong Id => HasJournals ? JournalIds[0] : ~(ulong)Length;

    public bool IsSameFile(SnapshotHeader other) => (Id, Written, Length) == (other.Id, other.Written, other.Length);
}
