using Gossip.Messaging.Entries;

namespace Gossip.Messaging.Maps;

/// <summary>
/// The time for stamps of a map with confirmed writes, as it ran on the two sides of a link before they met. The later clock then moves
/// the other one, so what was written before looks older than it is. Guarded by <see cref="MapReplica"/>.
/// </summary>
internal sealed class ClockBeforeLink(MapState map)
{
    /// <summary>By how much this side's time was ahead of the <see cref="MapClock.Age"/>, if it could have written.</summary>
    private readonly long? _ownLead = map.HasServed ? map.Now - map.Clock.Age : null;

    /// <summary>The same for the other side, if it has told that.</summary>
    private long? _theirLead;

    /// <summary>The age at the first answer. From then on, both sides have the same time.</summary>
    private long? _met;

    /// <summary>What this side's time would be now.</summary>
    public long Own => _ownLead is { } lead ? map.Clock.Age + lead : map.Now;

    /// <param name="theirs">The other side's <see cref="Own"/>; <see langword="null"/> for version 0.12 and earlier.</param>
    public void Answered(long? theirs)
    {
        if (_met is null)
        {
            _met = map.Clock.Age;
            _theirLead = theirs - _met;
        }
    }

    /// <summary>Returns the earlier time at a past age; <see langword="null"/> if none is known, or the sides had met by then.</summary>
    public long? EarliestAt(long age) => age > _met ? null : age + new[] { _ownLead, _theirLead }.Min();
}
