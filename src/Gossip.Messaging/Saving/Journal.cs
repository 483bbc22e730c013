using System.IO.Hashing;
using Gossip.Hosting.Storage;
using Gossip.Messaging.Maps;
using Gossip.Security;

namespace Gossip.Messaging.Saving;

/// <summary>
/// The file to which one instance appends each change while all instances stop. It begins with its format and its valid length, so a record that a kill
/// has cut short is left out, and any other damage is noticed. Each record has its hash, its length and its entries.
/// </summary>
internal sealed class Journal(string path, MapClock clock, Keyring? keys)
{
    private const int RecordLength = 1 << 20;

    /// <summary>The bytes that are valid.</summary>
    public long Length { get; private set; } = Format.Length + sizeof(long);

    private static ReadOnlySpan<byte> Format => "Gossip journal 1\n"u8;

    /// <summary>Adds the changes of a file to those of others.</summary>
    /// <exception cref="InvalidDataException">The file is damaged. The message ends a sentence.</exception>
    public static void Read(string path, MapClock clock, Keyring? keys, MapChanges changes)
    {
        // Its instance may still append. The valid length is read first, and all that it covers was written before it.
        using FileStream file = SaveFolder.Open(path);
        byte[] head = new byte[Format.Length + sizeof(long)];
        bool hasHead = file.ReadAtLeast(head, head.Length, throwOnEndOfStream: false) == head.Length && head.AsSpan().StartsWith(Format);
        long length = new MapReader(head.AsSpan(Format.Length)).ReadInt64();
        Require(hasHead && length >= head.Length && length <= Math.Min(file.Length, Array.MaxLength));
        byte[] bytes = new byte[length - head.Length];
        file.ReadExactly(bytes);
        Func<long, long> toOwnAge = MapFormat.ToOwnAge(clock);
        for (var records = new MapReader(bytes); !records.IsAtEnd;)
        {
            (ulong hash, int count) = (records.ReadUInt64(), records.ReadCount(size: 1));
            ReadOnlySpan<byte> record = records.Rest[..count];
            records = new MapReader(records.Rest[count..]);
            Require(XxHash3.HashToUInt64(record) == hash);
            for (var entries = new MapReader(keys is null ? record : Seal.Open(record, keys, Path.GetFileName(path)).Content.Span); !entries.IsAtEnd;)
            {
                changes.Merge(entries.ReadEntry(out MapOffer kind, toOwnAge), kind);
            }
        }

        void Require(bool isValid) => _ = isValid ? 0 : throw new InvalidDataException($"its journal '{path}' is damaged.");
    }

    public void Create()
    {
        SaveFolder.Create(path, isPrivate: keys is null).Dispose();
        Append([]);
    }

    /// <summary>Returns when the changes are on the disk. Can be repeated after a failure.</summary>
    /// <exception cref="FileNotFoundException">Another instance has deleted the journal.</exception>
    public void Append(MapChanges changes)
    {
        // On a network share, a file that stays open cannot be deleted by others.
        using FileStream file = SaveFolder.Open(path, FileAccess.Write);
        var entries = new MapWriter();
        file.Position = Length;
        foreach (((string _, MapOffer kind), MapEntry entry) in changes)
        {
            entries.Write(entry, kind, clock.Age, clock.Own);
            WriteRecord(file, entries, least: RecordLength);
        }

        WriteRecord(file, entries, least: 1);
        long end = file.Position;
        var head = new MapWriter();
        head.Write(Format);
        head.Write(end);
        file.Position = 0;
        file.Write(head.Written.Span);
        file.Flush(flushToDisk: true);
        Length = end;
    }

    private void WriteRecord(FileStream file, MapWriter entries, int least)
    {
        if (entries.Length < least)
        {
            return;
        }

        ReadOnlySpan<byte> content = entries.Written.Span;
        if (keys is not null)
        {
            using var encrypted = new MemoryStream();
            Seal.Write(encrypted, [entries.Written], keys, Path.GetFileName(path));
            content = encrypted.ToArray();
        }

        var record = new MapWriter(content.Length + sizeof(ulong) + sizeof(int));
        record.Write(XxHash3.HashToUInt64(content));
        record.Write(content.Length);
        record.Write(content);
        file.Write(record.Written.Span);
        entries.Clear();
    }
}
