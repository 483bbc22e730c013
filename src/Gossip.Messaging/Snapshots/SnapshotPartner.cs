using Gossip.Messaging.Links;

namespace Gossip.Messaging.Snapshots;

/// <summary>What <see cref="SnapshotState"/> knows of another instance that has the map.</summary>
internal sealed class SnapshotPartner(Peer peer)
{
    private bool _isJournalSeen;

    public Peer Peer => peer;

    public SnapshotStatus Said { get; private set; } = SnapshotStatus.Unknown;

    /// <summary>The last journal that it has given up; 0 if none.</summary>
    public ulong FormerJournal { get; private set; }

    /// <summary>What it was told last, and over which connection.</summary>
    public (Connection? Connection, SnapshotStatus Status) Told { get; set; }

    /// <summary>Whether it has all entries, and writes wait for it.</summary>
    public bool Serves { get; set; }

    /// <inheritdoc cref="Majority.Seat.Supports"/>
    public bool Supports { get; set; }

    /// <summary>The <see cref="Entries.MapClock.Age"/> at which it last served.</summary>
    public long LastServed { get; set; } = long.MinValue;

    /// <summary>Whether it accepts no more writes. Version 0.4 says this too.</summary>
    public bool IsClosed { get; set; }

    /// <summary>Whether it has paused or ended while it supported this instance, so that it cannot have gone on without it.</summary>
    public bool IsExcused { get; set; }

    public JournalPlace Place { get; private set; }

    /// <summary>Ends after the writes of this instance that began before either of the two journals was known.</summary>
    public Task? EarlierWrites { get; set; }

    /// <inheritdoc cref="SnapshotStatus.Kept" path="/summary"/>
    public long Kept { get; set; }

    /// <summary>The epoch that outdates its snapshot, once it has ended and a write has come after that.</summary>
    public long? PassedBy { get; set; }

    /// <summary>Whether <see cref="FolderSharing"/> has looked for its folder.</summary>
    public bool IsFolderCompared { get; set; }

    /// <summary>Whether it has left a snapshot that no running instance can complete or delete.</summary>
    public bool HasLeftSnapshot => !Serves && Place == JournalPlace.Elsewhere;

    /// <summary>Whether it has a journal in the folder of this instance, and goes on writing to it.</summary>
    public bool SharesFolder => Serves && Place == JournalPlace.Here;

    public bool MayWrite => Serves && !IsClosed;

    /// <summary>Whether it has completed a snapshot that is not known to be deleted.</summary>
    public bool HasSaved => Said.IsSaved && Place != JournalPlace.None;

    /// <summary>The <see cref="Entries.MapClock.Age"/> at which its <see cref="SnapshotStatus.Load"/> last changed.</summary>
    public long LoadAdvanced { get; set; }

    /// <summary>Takes in its status.</summary>
    /// <param name="status">The status.</param>
    /// <param name="earlierWrites">Returns what ends after the writes that this instance has begun so far.</param>
    public void Hear(SnapshotStatus status, Func<Task?> earlierWrites)
    {
        if (status.Journal != Said.Journal)
        {
            FormerJournal = Said.Journal == 0 ? FormerJournal : Said.Journal;
            Place = status.Journal == 0 ? JournalPlace.None : JournalPlace.Unknown;
            EarlierWrites = status.Journal == 0 ? null : earlierWrites();
            _isJournalSeen = false;
        }

        Said = status;
        IsClosed |= status.Stage == SnapshotStage.Closed;
    }

    /// <summary>
    /// This instance has looked for a journal. A network share may show a new file late, so only one that was seen can be gone.
    /// </summary>
    /// <param name="journal">The journal.</param>
    /// <param name="isSeen">Whether the folder shows it.</param>
    /// <param name="isNamed">Whether the snapshot in the folder names it.</param>
    public void Found(ulong journal, bool isSeen, bool isNamed)
    {
        if (journal != Said.Journal)
        {
            return;
        }

        Place = isSeen ? JournalPlace.Here
            : _isJournalSeen ? JournalPlace.None
            : isNamed ? JournalPlace.Here
            : JournalPlace.Elsewhere;
        _isJournalSeen |= isSeen;
    }

    /// <summary>Returns whether the snapshot that needs its journal also needs that of this instance.</summary>
    public bool IsInGroupOf(SnapshotRule own) => own.Group.Contains(Said.Journal) && (Said.Group is [] || Said.Group.Contains(own.Journal));
}

/// <summary>Where the journal of another instance is.</summary>
internal enum JournalPlace
{
    /// <summary>It has none, or the file has been deleted.</summary>
    None,

    /// <summary>This instance has not looked for it yet.</summary>
    Unknown,

    /// <summary>In the folder of this instance.</summary>
    Here,

    /// <summary>In another folder.</summary>
    Elsewhere,
}
