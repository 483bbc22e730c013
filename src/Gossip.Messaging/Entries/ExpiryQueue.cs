namespace Gossip.Messaging.Entries;

/// <summary>
/// Holds a map's expiring shared entries in the order of their deadlines, so that the next one to expire is found without a search.
/// Entries with a sliding expiry have a heap of their own: a copy that may have missed renewals must not remove them, and would otherwise
/// have to skip them in every sweep.
/// </summary>
internal sealed class ExpiryQueue
{
    private readonly DeadlineHeap _fixed = new();
    private readonly DeadlineHeap _sliding = new();

    public int Count => _fixed.Count + _sliding.Count;

    /// <summary>The number of entries for which the two heaps have allocated memory, whether it is in use or not.</summary>
    public int Capacity => _fixed.Capacity + _sliding.Capacity;

    /// <summary>
    /// Updates the queue when a key's version changes: it takes the old version out, and puts the new one in. Tombstones and versions
    /// without an expiry are never queued.
    /// </summary>
    /// <param name="former">The version that goes, if any.</param>
    /// <param name="entry">The version that comes, if any.</param>
    public void Replace(MapEntry? former, MapEntry? entry)
    {
        DeadlineHeap? from = HeapOf(former);
        DeadlineHeap? to = HeapOf(entry);
        if (from == to)
        {
            to?.Replace((ExpiringEntry)former!, (ExpiringEntry)entry!);
        }
        else
        {
            from?.Remove((ExpiringEntry)former!);
            to?.Add((ExpiringEntry)entry!);
        }
    }

    /// <summary>Moves an entry to its new place in the queue after its deadline has been extended.</summary>
    public void Reschedule(ExpiringEntry entry) => HeapOf(entry)?.Replace(entry, entry);

    /// <summary>
    /// Returns the entry with the earliest recorded deadline, if that has passed; otherwise <see langword="null"/>. The caller must check
    /// the entry's own deadline again, because a read can extend it without the map's lock.
    /// </summary>
    public ExpiringEntry? FindDue(long now, bool includesSliding)
    {
        DeadlineHeap heap = includesSliding && _sliding.FirstDeadline < _fixed.FirstDeadline ? _sliding : _fixed;
        return heap.FirstDeadline <= now ? heap.First : null;
    }

    private DeadlineHeap? HeapOf(MapEntry? entry) => entry switch
    {
        ExpiringEntry { IsRemoval: false, Sliding: > 0 } => _sliding,
        ExpiringEntry { IsRemoval: false } => _fixed,
        _ => null,
    };
}
