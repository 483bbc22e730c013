namespace Gossip.Messaging.Entries;

/// <summary>
/// A version of a map entry that has an expiry. Without a value it is a lapse: the tombstone of a version that has expired or was
/// evicted. Its deadlines are on this member's monotonic clock (<see cref="MapClock.Age"/>), so a change of the time of day
/// cannot make it expire early.
/// </summary>
internal sealed class ExpiringEntry(string key, Stamp stamp, byte[]? value, Lifetime life) : MapEntry(key, stamp, value)
{
    private long _deadline = life.Deadline;
    private bool _isTouched;

    /// <summary>
    /// The local monotonic time, in ticks, at which the entry expires unless it is renewed before. Can be read from any thread.
    /// </summary>
    public override long Deadline => Volatile.Read(ref _deadline);

    /// <summary>
    /// The absolute expiry, as a local monotonic time in ticks. No renewal of a sliding expiry moves the deadline beyond it.
    /// </summary>
    public long Limit { get; } = life.Limit;

    /// <summary>
    /// The length of the sliding expiry, in ticks: each use moves the deadline to this long after it. It is 0 if the expiry does not
    /// slide.
    /// </summary>
    public long Sliding { get; } = life.Sliding;

    /// <inheritdoc />
    public override Renewal Renewed => RenewedAt;

    /// <summary>
    /// The latest renewal of this entry that the members replicate. Only <see cref="SharedEntries"/> may set it, because it is
    /// part of the hashes by which copies are compared.
    /// </summary>
    public Renewal RenewedAt { get; set; } = life.Renewed;

    /// <summary>
    /// The latest deadline among the older versions of this key that this version has replaced here. Until then, a disconnected member
    /// may still hold one of them, so this decides how long the tombstone of an expired or evicted entry is kept.
    /// </summary>
    public long ReplacedDeadline { get; set; }

    /// <summary>
    /// Whether the writer has flagged the value as special, such as a reference to other entries, with
    /// <see cref="ReplicatedMap{T}.SetMarkedAsync"/>. The flag is not in the base class, where it would make every entry
    /// larger.
    /// </summary>
    public bool IsMarked { get; init; }

    /// <summary>
    /// Whether this cache entry has been read on this member. Its next renewal tells the other members, so that all evict it later than
    /// unread entries. Can be set from any thread.
    /// </summary>
    public bool WasReadHere { get; set; }

    /// <summary>
    /// The entry's position in the <see cref="DeadlineHeap"/> that holds it, so that it can be removed without a search. Valid
    /// only while it is in one.
    /// </summary>
    public int HeapIndex { get; set; }

    public Lifetime Life => new(Deadline, Limit, Sliding, Renewed);

    /// <summary>
    /// Moves the entry's deadline to the given time if that is later, but not beyond its absolute expiry. Can be called from any thread.
    /// </summary>
    /// <returns>Whether it has moved.</returns>
    public bool Extend(long deadline)
    {
        deadline = Math.Min(deadline, Limit);
        for (long known = Deadline; known < deadline; known = Deadline)
        {
            if (Interlocked.CompareExchange(ref _deadline, deadline, known) == known)
            {
                return true;
            }
        }

        return false;
    }

    /// <summary>
    /// Atomically sets or clears the flag which says that the entry was used here, and that its renewal must still be sent to the other
    /// members. Can be called from any thread.
    /// </summary>
    /// <returns>The previous value of the flag.</returns>
    public bool SetTouched(bool value) => Interlocked.Exchange(ref _isTouched, value);

    /// <inheritdoc />
    public override MapEntry With(Stamp other) => new ExpiringEntry(Key, other, Value, Life) { IsMarked = IsMarked };
}

/// <summary>
/// The expiry of a map entry, in ticks: its present deadline, the absolute limit of that deadline, the length of its sliding expiry, and
/// its latest renewal. The first two are durations before the entry is stored and on the wire, and local monotonic times in an
/// <see cref="ExpiringEntry"/>.
/// </summary>
internal readonly record struct Lifetime(long Deadline, long Limit, long Sliding, Renewal Renewed)
{
    /// <summary>
    /// The deadline or duration, in ticks, that stands for "never expires". It is longer than any process runs, and small enough that
    /// adding a time to it does not overflow.
    /// </summary>
    public static readonly long Never = DateTime.MaxValue.Ticks;

    /// <summary>
    /// The greatest timestamp of a write or a renewal, in ticks, that a map with confirmed writes accepts: one day before the end of the
    /// year 9999.
    /// </summary>
    public static readonly long LatestStamp = Never - TimeSpan.TicksPerDay;

    /// <summary>
    /// A lifetime that never ends. It is for an entry without an expiry that still needs the other fields of an
    /// <see cref="ExpiringEntry"/>, such as the record of reads in a cache.
    /// </summary>
    public static Lifetime Endless => new(Never, Never, Sliding: 0, Renewal.None);

    /// <summary>
    /// Converts the expiry that the application has given for a write to durations from now. Returns <see langword="null"/> if no expiry
    /// is set.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">A time is not in the future.</exception>
    public static Lifetime? Of(MapExpiry expiry, MapClock clock)
    {
        if (expiry == default)
        {
            return null;
        }

        long limit = Math.Min(Ticks(expiry.After, nameof(MapExpiry.After), expiry.After), Ticks(expiry.At - clock.OwnTime, nameof(MapExpiry.At), expiry.At));
        long sliding = Ticks(expiry.Sliding, nameof(MapExpiry.Sliding), expiry.Sliding);
        return new Lifetime(Math.Min(limit, sliding), limit, expiry.Sliding is null ? 0 : sliding, Renewal.None);

        static long Ticks<T>(TimeSpan? duration, string name, T given) => duration <= TimeSpan.Zero
            ? throw new ArgumentOutOfRangeException(nameof(expiry), given, $"{nameof(MapExpiry)}.{name} must end in the future. To end an entry now, remove it.")
            : Math.Min(duration?.Ticks ?? Never, Never);
    }

    /// <summary>
    /// Converts this lifetime back to the public <see cref="MapExpiry"/>: the time left from now until the absolute expiry, and
    /// the sliding period. An absolute expiry that is centuries away counts as none.
    /// </summary>
    public MapExpiry ToExpiry(long now) => new()
    {
        After = Limit - now < Never / 2 ? TimeSpan.FromTicks(Math.Max(Limit - now, 1)) : null,
        Sliding = Sliding > 0 ? TimeSpan.FromTicks(Sliding) : null,
    };

    /// <summary>Converts the deadline and the limit from durations to points in time, by adding the given start to both.</summary>
    public Lifetime From(long start) => this with { Deadline = start + Deadline, Limit = start + Limit };

    /// <summary>
    /// Converts the deadline and the limit from points in time to the durations that are left at the given time, which are at least zero.
    /// </summary>
    public Lifetime LeftAt(long now) => this with { Deadline = Math.Clamp(Deadline - now, 0, Never), Limit = Math.Clamp(Limit - now, 0, Never) };
}
