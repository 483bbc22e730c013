using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Maps;

/// <summary>
/// Takes back stamps after this member has learned that its clock was far ahead. The others refuse what it wrote and accepted meanwhile. Those
/// entries count as written when they came here: with a later time, they would replace what others have written since. For the same reason,
/// entries from the file lose against any other version. Guarded by <see cref="MapReplica"/>.
/// </summary>
internal sealed class MapClockRepair(MapState map, MapEntries entries)
{
    /// <summary>How long a machine may take to set its clock after it has started. In ticks.</summary>
    private const long TimeToSetClock = 5 * TimeSpan.TicksPerMinute;

    /// <summary>The <see cref="MapClock.Age"/> until which a file that is ahead of the clock is believed, and not the clock.</summary>
    private long _trustsFileUntil;

    private bool IsAhead => map.Contents.LatestTime > map.LatestAccepted;

    public void FileWasRead() => _trustsFileUntil = IsAhead ? map.Clock.Age + TimeToSetClock : 0;

    /// <param name="hasWitness">Whether a linked member has the map, and so has told its clock.</param>
    public void Repair(bool hasWitness)
    {
        long now = map.Now;
        if (hasWitness && IsAhead && map.Clock.Age >= _trustsFileUntil)
        {
            TakeBack(map.Contents.Shared.All, isOwned: false, now);
            TakeBack(map.Contents.OwnedBy(map.Self), isOwned: true, now);
            map.Contents.FindLatestTime();
        }

        map.History.Correct(now);
    }

    private void TakeBack(IEnumerable<MapEntry> all, bool isOwned, long now)
    {
        long start = now - map.Clock.Age;
        foreach (MapEntry entry in all.Where(entry => entry.Stamp.Time > now + MapClock.MaximumLead).ToArray())
        {
            long written = entry.Arrival == MapEntry.Unknown ? 0 : Math.Max(0, start + entry.Arrival);
            entries.Write(entry.With(new Stamp(written, map.Self)), isOwned);
        }
    }
}
