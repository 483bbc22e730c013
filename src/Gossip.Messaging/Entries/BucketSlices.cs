namespace Gossip.Messaging.Entries;

/// <summary>
/// Divides one hash bucket of a map into 32 slices by further bits of the keys' hashes, as a second level of a Merkle tree. So two
/// members can narrow down a difference in a large bucket. The slices are computed when needed, and take no memory. A set of slices is a
/// bit mask.
/// </summary>
internal static class BucketSlices
{
    public const int Count = 32;

    public const uint All = uint.MaxValue;

    public static IEnumerable<MapEntry> Select(IEnumerable<MapEntry> bucket, uint slices) =>
        slices == All ? bucket : bucket.Where(entry => (slices & (1u << SliceOf(entry))) != 0);

    public static ulong[] Hash(IEnumerable<MapEntry> bucket)
    {
        ulong[] hashes = new ulong[Count];
        foreach (MapEntry entry in bucket)
        {
            hashes[SliceOf(entry)] ^= entry.Hash();
        }

        return hashes;
    }

    private static int SliceOf(MapEntry entry) => (int)(entry.KeyHash / SharedEntries.BucketCount % Count);
}
