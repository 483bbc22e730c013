namespace Gossip.Caching.Hybrid;

/// <summary>Reads the tags from an entry that the framework has written to the second level.</summary>
internal static class EntryTags
{
    /// <summary>In bytes: the marker, the version, a random number and the time.</summary>
    private const int FixedLength = 12;
    private const long HasLocalSize = 1;

    /// <returns>The tags; none if the entry has an unknown format.</returns>
    public static List<string> Read(byte[] entry)
    {
        if (!FrameworkCheck.IsEntry(entry) || entry[1] is not (1 or 2))
        {
            return [];
        }

        using var reader = new BinaryReader(new MemoryStream(entry, FixedLength, entry.Length - FixedLength));
        try
        {
            return Read(reader);
        }
        catch (Exception exception) when (exception is IOException or FormatException)
        {
            return []; // the framework refuses the entry too, and logs that
        }
    }

    private static List<string> Read(BinaryReader reader)
    {
        long flags = reader.Read7BitEncodedInt64();
        reader.Read7BitEncodedInt64(); // the length of the value
        reader.Read7BitEncodedInt64(); // its lifetime
        if ((flags & HasLocalSize) != 0)
        {
            reader.Read7BitEncodedInt64();
        }

        long count = reader.Read7BitEncodedInt64();
        reader.ReadString(); // the key
        List<string> tags = [];
        while (tags.Count < count)
        {
            tags.Add(reader.ReadString());
        }

        return tags;
    }
}
