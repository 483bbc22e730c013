using System.Buffers;
using MessagePack;

namespace Gossip.Messaging.Wiring;

/// <summary>
/// What a <see cref="MemberReport"/> says of maps. It stands before the rest, and only if the asker wants it: four bytes that no health score has, and a
/// MessagePack array with one array for each map. Later versions add to the end of those.
/// </summary>
internal static class MapReports
{
    /// <summary>A report names no more maps than this.</summary>
    public const int MostMaps = 16;

    /// <summary>The fields that every version sends.</summary>
    private const int Fields = 6;

    private const int UsageFields = 5;
    private const int LongestReason = 1000;

    private static ReadOnlySpan<byte> Mark => [0xFF, 0xFF, 0xFF, 0xFF];

    public static byte[] Write(IReadOnlyList<MapStatistics> maps)
    {
        if (maps.Count == 0)
        {
            return [];
        }

        var output = new ArrayBufferWriter<byte>();
        output.Write(Mark);
        var writer = new MessagePackWriter(output);
        writer.WriteArrayHeader(maps.Count);
        foreach (MapStatistics map in maps)
        {
            writer.WriteArrayHeader(Fields + 4 + (map.Usage is null ? 0 : UsageFields));
            writer.Write(map.Name);
            writer.Write(map.Entries);
            writer.Write(map.Bytes);
            writer.Write(map.IsBehind);
            writer.Write(map.Evicted);
            writer.Write(map.Expired);
            writer.Write(map.BehindReason);
            writer.Write(map.RefusedWrites);
            writer.Write(map.SaveWarning);
            writer.Write(map.Capacity ?? 0);
            if (map.Usage is { } usage)
            {
                writer.Write(usage.ReadSliding);
                writer.Write(usage.UnreadSliding);
                writer.Write(usage.ReadFixed);
                writer.Write(usage.UnreadFixed);
                writer.Write(usage.RemovedTags);
            }
        }

        writer.Flush();
        return output.WrittenSpan.ToArray();
    }

    /// <summary>Takes the maps from the start of a report, if it has any.</summary>
    /// <returns>The maps, or <see langword="null"/> if they are malformed.</returns>
    public static List<MapStatistics>? Read(ref ReadOnlySpan<byte> report)
    {
        List<MapStatistics> maps = [];
        if (!report.StartsWith(Mark))
        {
            return maps;
        }

        try
        {
            var reader = new MessagePackReader(report[Mark.Length..].ToArray());
            for (int left = reader.ReadArrayHeader(); left > 0; left--)
            {
                int fields = reader.ReadArrayHeader();
                if (fields < Fields || maps.Count == MostMaps || reader.ReadString() is not { Length: <= Messenger.MaximumNameLength } name)
                {
                    return null;
                }

                maps.Add(new MapStatistics
                {
                    Name = name,
                    Entries = reader.ReadInt32(),
                    Bytes = reader.ReadInt64(),
                    IsBehind = reader.ReadBoolean(),
                    Evicted = reader.ReadInt64(),
                    Expired = reader.ReadInt64(),
                });
                for (int field = Fields; field < fields; field++)
                {
                    switch (reader.NextMessagePackType)
                    {
                        case MessagePackType.String when field == Fields:
                            maps[^1] = maps[^1] with { BehindReason = Shorten(reader.ReadString()!) };
                            break;
                        case MessagePackType.Integer when field == Fields + 1:
                            maps[^1] = maps[^1] with { RefusedWrites = reader.ReadInt64() };
                            break;
                        case MessagePackType.String when field == Fields + 2:
                            maps[^1] = maps[^1] with { SaveWarning = Shorten(reader.ReadString()!) };
                            break;
                        case MessagePackType.Integer when field == Fields + 3:
                            maps[^1] = maps[^1] with { Capacity = reader.ReadInt64() is > 0 and var capacity ? capacity : null };
                            break;
                        case MessagePackType.Integer when field == Fields + 4 && field + UsageFields <= fields:
                            maps[^1] = maps[^1] with { Usage = ReadUsage(ref reader) };
                            field += UsageFields - 1;
                            break;
                        case MessagePackType.Array or MessagePackType.Map:
                            return null; // skipping nested values would recurse as deep as the sender likes
                        default:
                            reader.Skip();
                            break;
                    }
                }
            }

            report = report[(Mark.Length + (int)reader.Consumed)..];
            return maps;
        }
        catch (Exception)
        {
            // The reader throws several types, some of them undocumented.
            return null;
        }
    }

    private static CacheUsage ReadUsage(ref MessagePackReader reader) => new()
    {
        ReadSliding = reader.ReadInt64(),
        UnreadSliding = reader.ReadInt64(),
        ReadFixed = reader.ReadInt64(),
        UnreadFixed = reader.ReadInt64(),
        RemovedTags = reader.ReadInt64(),
    };

    private static string Shorten(string reason) => reason.Length > LongestReason ? reason[..LongestReason] : reason;
}
