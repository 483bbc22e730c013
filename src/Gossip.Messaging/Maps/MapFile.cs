using System.IO.Hashing;
using Gossip.Wire;

namespace Gossip.Messaging.Maps;

/// <summary>What a file keeps of a map.</summary>
/// <param name="Forgotten">See <see cref="MapSummary.Forgotten"/>.</param>
/// <param name="Hash">The hash of the entries.</param>
/// <param name="Entries">The shared entries and the remembered removals.</param>
internal sealed record MapImage(long Forgotten, ulong Hash, IReadOnlyList<MapEntry> Entries);

/// <summary>
/// The file of a map. A save writes a second file, flushes it to the disk and renames it, so the file is complete even if the machine stops during a
/// save. It ends with a hash of its content. Reads and writes block for as long as the disk takes.
/// </summary>
internal sealed class MapFile(string path, string map)
{
    private const string Format = "Gossip map 2";

    /// <summary>Has one more time in its header and after each entry.</summary>
    private const string FormerFormat = "Gossip map 1";

    /// <summary>In bytes. Entries are written in parts of about this length.</summary>
    private const int PartLength = 1 << 20;

    private readonly string _path = Path.GetFullPath(path);

    /// <summary>The hash of the entries in the file.</summary>
    private ulong _saved;

    /// <returns>The content, or <see langword="null"/> if there is no file yet.</returns>
    /// <exception cref="InvalidDataException">The content is damaged, or of another map. The file was set aside.</exception>
    public MapImage? Read()
    {
        if (!File.Exists(_path))
        {
            return null;
        }

        try
        {
            MapImage image = Parse(File.ReadAllBytes(_path));
            _saved = image.Hash;
            return image;
        }
        catch (Exception exception) when (exception is WireException or InvalidDataException)
        {
            string aside = _path + ".corrupt";
            File.Move(_path, aside, overwrite: true);
            throw new InvalidDataException($"'{_path}' was set aside as '{aside}': {exception.Message}", exception);
        }
    }

    /// <summary>Writes the content, unless the file has the same entries.</summary>
    public void Write(MapReplica replica)
    {
        if (replica.Hash == _saved)
        {
            return;
        }

        MapImage image = replica.Save();
        string written = _path + ".new";
        using (var file = new FileStream(written, FileMode.Create, FileAccess.Write, FileShare.None))
        {
            Write(file, image);
            file.Flush(flushToDisk: true);
        }

        File.Move(written, _path, overwrite: true);
        _saved = image.Hash;
    }

    private void Write(FileStream file, MapImage image)
    {
        var hash = new XxHash3();
        var part = new MapWriter(PartLength);
        part.Write(Format);
        part.Write(map);
        part.Write(image.Forgotten);
        part.Write(image.Hash);
        foreach (MapEntry entry in image.Entries)
        {
            part.Write(entry, isOwned: false);
            if (part.Length >= PartLength)
            {
                WritePart();
            }
        }

        WritePart();
        part.Write(hash.GetCurrentHashAsUInt64());
        file.Write(part.Written.Span);

        void WritePart()
        {
            hash.Append(part.Written.Span);
            file.Write(part.Written.Span);
            part.Clear();
        }
    }

    private MapImage Parse(ReadOnlySpan<byte> bytes)
    {
        int length = bytes.Length - sizeof(ulong);
        if (length < 0 || new MapReader(bytes[length..]).ReadUInt64() != XxHash3.HashToUInt64(bytes[..length]))
        {
            throw new InvalidDataException("it is incomplete or damaged.");
        }

        var reader = new MapReader(bytes[..length]);
        string format = reader.ReadKey();
        if (format is not (Format or FormerFormat) || reader.ReadKey() != map)
        {
            throw new InvalidDataException($"it is not a file of the map '{map}'.");
        }

        _ = format == FormerFormat ? reader.ReadTime() : 0;
        long forgotten = reader.ReadTime();
        ulong hash = reader.ReadUInt64();
        List<MapEntry> entries = [];
        while (!reader.IsAtEnd)
        {
            entries.Add(reader.ReadEntry(out _));
            _ = format == FormerFormat ? reader.ReadTime() : 0;
        }

        return new MapImage(forgotten, hash, entries);
    }
}
