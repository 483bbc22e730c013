using Gossip.Messaging.Entries;
using Gossip.Wire;

namespace Gossip.Messaging.Maps;

/// <summary>
/// The buckets that one linked member is still to be told about in a comparison. A small bucket is described by its stamps. A large one is
/// first described by the hashes of its <see cref="BucketSlices"/>, and then by the stamps of those that differ.
/// </summary>
internal sealed class BucketDescriptions(SharedEntries entries, MapLink link)
{
    /// <summary>The bytes of a stamp in <see cref="MapBatch.Stamps"/>.</summary>
    public const int StampLength = 20;

    /// <summary>About this many entries are looked at for one batch, which keeps the lock for a few milliseconds.</summary>
    private const int MostEntries = 32_000;

    private readonly Queue<(int Bucket, uint Slices)> _small = new();
    private readonly Queue<(int Bucket, uint Slices)> _large = new();
    private readonly Queue<(int Bucket, uint Slices)> _wanted = new();

    public int Count => _small.Count + _large.Count + _wanted.Count;

    /// <summary>Whether the member will have to say which slices differ.</summary>
    public bool HasLarge => _large.Count > 0;

    /// <summary>Whether the next batch is about slices. It is short for the work that it takes.</summary>
    public bool AreSlicesNext => _small.Count == 0;

    /// <summary>Describes a bucket. The member answers with its later versions, and asks for those that it lacks.</summary>
    public void Add(int bucket)
    {
        bool isLarge = link.KnowsCoverage && entries.CountIn(bucket) >= BucketSlices.Count;
        (isLarge ? _large : _small).Enqueue((bucket, BucketSlices.All));
    }

    /// <summary>Takes a <see cref="MapMessage.WantSlices"/>.</summary>
    public void AddWanted(ref MapReader reader)
    {
        while (!reader.IsAtEnd)
        {
            // Some may belong to a comparison that this one has replaced.
            if (_wanted.Count >= 2 * SharedEntries.BucketCount)
            {
                throw new WireException("A member asked for more buckets of a map than it was told about.");
            }

            _wanted.Enqueue((reader.ReadBucket(), (uint)reader.ReadInt32()));
        }
    }

    public void Clear()
    {
        _small.Clear();
        _large.Clear();
        _wanted.Clear();
    }

    /// <summary>Writes the next batch.</summary>
    public void Fill(MapWriter batch)
    {
        if (_small.Count > 0)
        {
            FillStamps(batch, MapBatch.Stamps, _small);
        }
        else if (_wanted.Count > 0)
        {
            FillStamps(batch, MapBatch.SliceStamps, _wanted);
        }
        else
        {
            FillHashes(batch);
        }
    }

    private void FillStamps(MapWriter batch, MapBatch type, Queue<(int Bucket, uint Slices)> queue)
    {
        batch.Write((byte)type);
        for (int seen = 0; seen < MostEntries && queue.TryPeek(out (int Bucket, uint Slices) next); seen += entries.CountIn(next.Bucket))
        {
            List<MapEntry> described = [.. BucketSlices.Select(entries.Bucket(next.Bucket), next.Slices).Where(link.Understands)];
            if (batch.Length > 1 && batch.Length + (described.Count * StampLength) > SendWindow.PieceLength)
            {
                return;
            }

            queue.Dequeue();
            batch.Write(next.Bucket);
            if (type == MapBatch.SliceStamps)
            {
                batch.Write((int)next.Slices);
            }

            batch.Write(described.Count);
            foreach (MapEntry entry in described)
            {
                batch.Write(entry.KeyHash);
                batch.Write(entry.Stamp.Time);
                batch.Write(entry.Variant());
            }
        }
    }

    private void FillHashes(MapWriter batch)
    {
        batch.Write((byte)MapBatch.SliceHashes);
        int seen = 0;
        while (seen < MostEntries && _large.TryDequeue(out (int Bucket, uint Slices) next))
        {
            seen += entries.CountIn(next.Bucket);
            batch.Write(next.Bucket);
            Array.ForEach(BucketSlices.Hash(entries.Bucket(next.Bucket)), batch.Write);
        }
    }
}
