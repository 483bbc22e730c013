namespace Gossip.Messaging.Entries;

/// <summary>
/// The time of day for stamps. A member whose clock is wrong uses the time of most others: it takes the median of all clocks that it knows if its own
/// differs from it by more than <see cref="Tolerance"/>. Of two clocks the later one counts, because machines that have not set their clock yet are
/// behind.
/// </summary>
/// <param name="timeProvider">The time of day.</param>
/// <param name="uptime">A clock that goes on while the machine is suspended.</param>
internal sealed class MapClock(TimeProvider timeProvider, TimeProvider uptime)
{
    /// <summary>In ticks. Smaller differences are left alone: a write is always stamped later than the version that it replaces.</summary>
    public const long Tolerance = 30 * TimeSpan.TicksPerSecond;

    /// <summary>In ticks. Entries stamped further ahead than this are not accepted. More than two tolerated clocks can differ.</summary>
    public const long MaximumLead = 4 * Tolerance;

    /// <summary>In ticks. Leaves room for stamps that are later than the time.</summary>
    private static readonly long Latest = DateTime.MaxValue.Ticks - TimeSpan.TicksPerDay;

    private readonly Lock _gate = new();

    /// <summary>What the clocks of the linked members have said when this object was created. A step of this machine's clock does not change that.</summary>
    private readonly Dictionary<ulong, long> _others = [];
    private readonly long _created = uptime.GetTimestamp();

    /// <summary>The two of them between which the median of all lies.</summary>
    private (long Lower, long Upper) _middle = (long.MinValue, long.MaxValue);

    /// <summary>What this machine's clock says, in ticks. This is what other members are told.</summary>
    public long Own => timeProvider.GetUtcNow().UtcTicks;

    public DateTimeOffset OwnTime => timeProvider.GetUtcNow();

    /// <summary>The time for stamps, in ticks.</summary>
    public long Now
    {
        get
        {
            lock (_gate)
            {
                (long own, long age) = (Own, Age);
                long median = age + Math.Clamp(own - age, _middle.Lower, _middle.Upper);
                return Math.Clamp(Math.Abs(median - own) > Tolerance ? median : own, 0, Latest);
            }
        }
    }

    /// <summary>The ticks since this object was created. A step of this machine's clock does not change them.</summary>
    public long Age => uptime.GetElapsedTime(_created).Ticks;

    /// <summary>What the earliest clock of a linked member says, in ticks; <see cref="long.MaxValue"/> if there is none.</summary>
    public long EarliestOfOthers
    {
        get
        {
            lock (_gate)
            {
                return _others.Count == 0 ? long.MaxValue : _others.Values.Min() + Age;
            }
        }
    }

    /// <summary>Takes note of another member's clock.</summary>
    public void Heard(ulong instance, long time)
    {
        lock (_gate)
        {
            _others[instance] = time - Age;
            FindMiddle();
        }
    }

    public void Lost(ulong instance)
    {
        lock (_gate)
        {
            _others.Remove(instance);
            FindMiddle();
        }
    }

    private void FindMiddle()
    {
        long[] times = [long.MinValue, .. _others.Values.Order(), long.MaxValue];
        int lower = (_others.Count + 1) / 2;
        _middle = (times[lower], times[lower + 1]);
    }
}
