namespace Gossip.Messaging.Maps;

/// <summary>
/// Keeps a map with confirmed writes within its memory. An eviction holds on all members, so only those with the greatest limit evict. A member with a
/// lower one holds up to twice its limit, and stops serving beyond that. Guarded by <see cref="MapReplica"/>.
/// </summary>
internal sealed class MapRoom(MapState map, MapPartners partners, MapLifetimes lifetimes)
{
    public void Check()
    {
        if (!map.Contents.IsOverLimit || map.Withdrawal is not null || map.Options.MaximumMemory is not { } limit)
        {
            return;
        }

        long largest = partners.Quorum.Verdict.LargestCapacity;
        if (largest <= limit && !partners.Former.AreLoadedFrom)
        {
            lifetimes.Evict();
        }
        else if (map.Contents.Memory > 2 * limit)
        {
            map.Withdrawal = $"This instance cannot hold the map '{map.Name}': its MaximumMemory is {limit:N0} bytes, and other instances hold more than twice as much"
                + $"{(largest is > 0 and < long.MaxValue ? $", with a limit of {largest:N0}" : "")}. They keep their entries. "
                + "Give this instance the same limit and enough memory, and start it again.";
            map.Diagnostics.Withdrawn(map.Withdrawal);
            partners.Quorum.Withdraw(map.Withdrawal);
        }
    }
}
