namespace Gossip.Messaging.Entries;

/// <summary>
/// Divides a bucket by further bits of the keys' hashes: a second level of a Merkle tree. It is computed when needed, so it takes no
/// memory. A set of slices has a bit for each.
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
