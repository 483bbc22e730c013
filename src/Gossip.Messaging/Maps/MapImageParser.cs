using System.IO.Hashing;
using Gossip.Messaging.Entries;
using Gossip.Wire;

namespace Gossip.Messaging.Maps;

/// <summary>
/// An incremental parser for the file of a map (see <see cref="MapFileFormat"/>). It takes the plain bytes in chunks, which may end
/// in the middle of an entry, and verifies the checksum at the end.
/// </summary>
/// <param name="map">The name of the map.</param>
/// <param name="toOwnAge">Converts the time of day of the save to this process's monotonic clock.</param>
/// <param name="isWanted">Chooses the entries to keep.</param>
internal sealed class MapImageParser(string map, Func<long, long> toOwnAge, Predicate<MapEntry> isWanted)
{
    /// <summary>
    /// An upper bound, in bytes, for the header or any one entry, with its flags, lengths and times. While more bytes than this are
    /// buffered, the next item is certain to be complete.
    /// </summary>
    private const int LongestItem = MapEntry.MaximumValueLength + MapEntry.MaximumKeyLength + 256;

    private const string Damaged = "it is incomplete or damaged.";

    private readonly XxHash3 _hash = new();
    private readonly List<MapEntry> _entries = [];

    /// <summary>The buffer for input that has been added but not parsed yet. That input is at its start.</summary>
    private byte[] _pending = [];
    private int _length;
    private MapImage? _image;
    private bool _hasFormerTimes;
    private bool _isForeign;

    /// <summary>Adds the next chunk of the file, and parses the entries that are certain to be complete.</summary>
    /// <inheritdoc cref="Finish" path="/exception"/>
    public void Add(ReadOnlySpan<byte> piece)
    {
        if (_length + piece.Length > _pending.Length)
        {
            Array.Resize(ref _pending, 2 * (_length + piece.Length));
        }

        piece.CopyTo(_pending.AsSpan(_length));
        _length += piece.Length;
        Parse(reserve: LongestItem);
    }

    /// <summary>
    /// Parses the remaining bytes after the last chunk was added, verifies the checksum, and returns the content of the file.
    /// </summary>
    /// <exception cref="InvalidDataException">They are damaged, or of another map. The message ends a sentence.</exception>
    public MapImage Finish()
    {
        Parse(reserve: 0);
        if (_length != sizeof(ulong) || new MapReader(_pending).ReadUInt64() != _hash.GetCurrentHashAsUInt64())
        {
            throw new InvalidDataException(Damaged);
        }

        return _image ?? throw new InvalidDataException($"it is not a file of the map '{map}'.");
    }

    /// <summary>
    /// Parses buffered items until at most <paramref name="reserve"/> bytes are left. The last eight bytes are always held back as well,
    /// because they may be the checksum.
    /// </summary>
    private void Parse(int reserve)
    {
        ReadOnlySpan<byte> bytes = _pending.AsSpan(0, Math.Max(0, _length - sizeof(ulong)));
        var reader = new MapReader(bytes);
        try
        {
            while (!_isForeign && reader.Rest.Length > reserve)
            {
                ReadItem(ref reader);
            }
        }
        catch (WireException exception)
        {
            throw new InvalidDataException(Damaged, exception);
        }

        // Only the hash tells the file of another map from a damaged one.
        int parsed = _isForeign ? bytes.Length : bytes.Length - reader.Rest.Length;
        _hash.Append(bytes[..parsed]);
        _pending.AsSpan(parsed.._length).CopyTo(_pending);
        _length -= parsed;
    }

    private void ReadItem(ref MapReader reader)
    {
        if (_image is null)
        {
            ReadHead(ref reader);
            return;
        }

        MapEntry entry = reader.ReadEntry(out _, toOwnAge);
        SkipFormerTime(ref reader);
        if (isWanted(entry))
        {
            _entries.Add(entry);
        }
    }

    private void ReadHead(ref MapReader reader)
    {
        string format = reader.ReadKey();
        _hasFormerTimes = format == MapFileFormat.FormerFormat;
        bool isKnown = _hasFormerTimes || format is MapFileFormat.Format or MapFileFormat.FormatWithExpiry or MapFileFormat.FormatWithMarks;
        _isForeign = !isKnown || reader.ReadKey() != map;
        if (!_isForeign)
        {
            SkipFormerTime(ref reader);
            _image = new MapImage(Forgotten: reader.ReadTime(), Hash: reader.ReadUInt64(), _entries);
        }
    }

    private void SkipFormerTime(ref MapReader reader)
    {
        if (_hasFormerTimes)
        {
            reader.ReadTime();
        }
    }
}
