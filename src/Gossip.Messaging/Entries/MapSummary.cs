namespace Gossip.Messaging.Entries;

/// <summary>What a member says about its copy of a map when it compares it with another.</summary>
/// <param name="Clock">The time of its own clock, in ticks.</param>
/// <param name="Forgotten">The latest removal that it has forgotten, in ticks; 0 if none.</param>
/// <param name="Hash">The hash of all shared entries and removals.</param>
/// <param name="OwnedHash">The hash of the entries that it owns.</param>
internal readonly record struct MapSummary(long Clock, long Forgotten, ulong Hash, ulong OwnedHash)
{
    public static MapSummary Read(ref MapReader reader) => new(reader.ReadTime(), reader.ReadTime(), reader.ReadUInt64(), reader.ReadUInt64());

    public void Write(MapWriter writer)
    {
        writer.Write(Clock);
        writer.Write(Forgotten);
        writer.Write(Hash);
        writer.Write(OwnedHash);
    }
}
