using System.Buffers;
using System.Buffers.Binary;
using Microsoft.Extensions.Caching.Distributed;

namespace Gossip.Caching.Distributed.Migration;

/// <summary>
/// The entry in which <c>HybridCache</c> keeps the time at which a tag was removed. Without it, the values with that tag would be valid
/// again. So it is never dropped, and of two such records the later time wins.
/// </summary>
internal static class TagRecord
{
    /// <summary>As long as <c>HybridCache</c> keeps it.</summary>
    private static readonly DistributedCacheEntryOptions Lasting = new() { AbsoluteExpirationRelativeToNow = TimeSpan.FromDays(1000) };

    /// <summary>Returns the time in an entry; 0 if it is no such record.</summary>
    public static long TimeOf(string key, in ReadOnlySequence<byte> value) =>
        value.Length == sizeof(long) && key.StartsWith(StoredKeys.RemovedTag, StringComparison.Ordinal)
            ? BinaryPrimitives.ReadInt64LittleEndian(value.ToArray())
            : 0;

    public static async Task KeepLaterAsync(IDistributedCache cache, string key, long time, CancellationToken cancellationToken)
    {
        byte[] present = await cache.GetAsync(key, cancellationToken).ConfigureAwait(false) ?? [];
        if (TimeOf(key, new ReadOnlySequence<byte>(present)) < time)
        {
            byte[] record = new byte[sizeof(long)];
            BinaryPrimitives.WriteInt64LittleEndian(record, time);
            await cache.SetAsync(key, record, Lasting, cancellationToken).ConfigureAwait(false);
        }
    }
}
