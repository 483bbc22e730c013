using Gossip.Messaging.Entries;
using Gossip.Messaging.Maps;

namespace Gossip.Messaging.Snapshots;

/// <summary>
/// What an instance tells one other of its part in saving a map, whenever that changes. Later versions may add to the end.
/// </summary>
/// <param name="Stage">Where the sender is in its life.</param>
/// <param name="Journal">The id of the sender's <see cref="Snapshots.Journal"/>; 0 if it has none.</param>
/// <param name="Group">
/// The journals that the snapshot needs, its writer's first. Empty until the snapshot begins, and then fixed while the journal lasts.
/// </param>
/// <param name="IsSaved">Whether that snapshot is in the folder.</param>
/// <param name="Heeded">The receiver's journal, once all writes of the sender have ended that began without regard to it.</param>
/// <param name="Asked">The sender's <see cref="MapContents.Offers"/> up to which it waits for the receiver's journal.</param>
/// <param name="Kept">The latest <paramref name="Asked"/> of the receiver that the sender's journal has.</param>
internal readonly record struct SnapshotStatus(
    SnapshotStage Stage, ulong Journal, ulong[] Group, bool IsSaved, ulong Heeded, long Asked, long Kept)
{
    public static SnapshotStatus Unknown => default(SnapshotStatus) with { Group = [] };

    public EpochStatus Epoch { get; init; }

    /// <summary>The id of the sender's folder; 0 if it has none. See <see cref="FolderSharing"/>.</summary>
    public ulong Folder { get; init; }

    public LoadStatus Load { get; init; }

    public static SnapshotStatus Read(ref MapReader reader) => new(
        (SnapshotStage)reader.ReadByte(), reader.ReadUInt64(), ReadGroup(ref reader), reader.ReadByte() != 0,
        reader.ReadUInt64(), reader.ReadInt64(), reader.ReadInt64())
    {
        Epoch = reader.IsAtEnd ? default : new(reader.ReadInt64(), reader.ReadInt64(), reader.ReadInt64()),
        Folder = reader.IsAtEnd ? 0 : reader.ReadUInt64(),
        Load = reader.IsAtEnd ? default : new((LoadState)reader.ReadByte(), reader.ReadUInt64(), reader.ReadInt32()),
    };

    public static ulong[] ReadGroup(ref MapReader reader)
    {
        ulong[] group = new ulong[reader.ReadCount(sizeof(ulong))];
        for (int i = 0; i < group.Length; i++)
        {
            group[i] = reader.ReadUInt64();
        }

        return group;
    }

    public static void WriteGroup(MapWriter writer, ulong[] group)
    {
        writer.Write(group.Length);
        Array.ForEach(group, writer.Write);
    }

    public ReadOnlyMemory<byte> ToMessage(string map)
    {
        MapWriter writer = MapWriter.Start(MapMessage.Saving, map);
        writer.Write((byte)Stage);
        writer.Write(Journal);
        WriteGroup(writer, Group);
        writer.Write(IsSaved);
        writer.Write(Heeded);
        writer.Write(Asked);
        writer.Write(Kept);
        writer.Write(Epoch.Current);
        writer.Write(Epoch.Oldest);
        writer.Write(Epoch.Recorded);
        writer.Write(Folder);
        writer.Write((byte)Load.State);
        writer.Write(Load.Snapshot);
        writer.Write(Load.Pulse);
        return writer.Written;
    }
}

/// <summary>Where an instance is in its life.</summary>
internal enum SnapshotStage : byte
{
    /// <summary>It has not said so. Version 0.4 never does, nor does an instance without a file.</summary>
    Unknown,

    /// <summary>It has yet to look for a snapshot in its folder.</summary>
    Looking,

    /// <summary>It serves, and its folder has no snapshot.</summary>
    Running,

    /// <summary>It has begun to stop, and may still write.</summary>
    Stopping,

    /// <summary>It accepts no more writes.</summary>
    Closed,
}
