using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// What a snapshot adds to a map. All of it is read and verified before the map gets any. No key is held twice meanwhile: a version is
/// dropped as it is read if the map or a journal has the same or a later one.
/// </summary>
internal sealed class SnapshotContent(MapReplica replica, SnapshotFolder folder)
{
    public MapChanges Changes { get; } = [];

    /// <summary>The snapshot; <see langword="null"/> if it was not read.</summary>
    public MapImage? Image { get; private set; }

    /// <summary>Whether the snapshot had entries, even if the map needs none of them.</summary>
    public bool HadEntries { get; private set; }

    /// <exception cref="FileNotFoundException">The snapshot was withdrawn.</exception>
    /// <exception cref="InvalidDataException">A journal is damaged.</exception>
    public void ReadJournals(ulong[] group)
    {
        foreach (ulong id in group)
        {
            Journal.Read(folder.Disk, folder.JournalOf(id), replica.Clock, replica.Options.FileKeyring, Take);
        }
    }

    /// <inheritdoc cref="MapFormat.Read" path="/exception"/>
    public void ReadSnapshot(Stream file, MapFormat format) => Image = format.Read(file, IsWanted);

    /// <summary>Gives the memory back, which a load that has run out of it needs in order to go on.</summary>
    public void Release()
    {
        Image = null;
        Changes.Clear();
    }

    private void Take(MapEntry entry, MapOffer kind) =>
        Changes.Merge(kind == MapOffer.Shared ? replica.FindSameOrLater(entry) ?? entry : entry, kind);

    private bool IsWanted(MapEntry entry)
    {
        HadEntries = true;
        return replica.FindSameOrLater(entry) is null
            && (!Changes.TryGetValue((entry.Key, MapOffer.Shared), out MapEntry? changed) || entry.Replaces(changed));
    }
}
