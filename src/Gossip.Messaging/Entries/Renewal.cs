namespace Gossip.Messaging.Entries;

/// <summary>
/// The latest renewal of a version. It is the same on every member, unlike the deadline, and of two copies of one write the greater wins.
/// In ascending order, it is <see cref="None"/>, <see cref="Unread"/>, <see cref="At"/> or <see cref="Final"/>.
/// </summary>
/// <remarks>
/// All four share one number, so that every member, file and earlier release keeps whether a cache's entry was read, and a read wins
/// against a concurrent refresh.
/// </remarks>
/// <param name="Encoded">The form on the wire, in files and in hashes.</param>
internal readonly record struct Renewal(long Encoded)
{
    /// <summary>The version was never renewed.</summary>
    public static Renewal None => default;

    /// <summary>No accepted renewal outdoes this one.</summary>
    public static Renewal Final => new(Lifetime.LatestStamp);

    /// <summary>A renewal at a time for stamps. In a cache, it also says that the entry was read.</summary>
    public static Renewal At(long time) => new(time);

    /// <summary>A refresh of a cache's entry that no member has read. It counts from the write, and so is far below any stamp.</summary>
    public static Renewal Unread(Stamp write, long time) => new(time - write.Time);

    public static Renewal Max(Renewal one, Renewal other) => one.Outdoes(other) ? one : other;

    public bool Outdoes(Renewal other) => Encoded > other.Encoded;

    /// <summary>Returns the least renewal that outdoes this one.</summary>
    public Renewal Next() => new(Encoded + 1);

    /// <summary>Whether any member has read the version. Only for a cache.</summary>
    public bool ShowsRead(Stamp write) => Encoded >= write.Time;

    /// <summary>Returns its time for stamps, or that of the write if there was no renewal.</summary>
    public long TimeAfter(Stamp write) => ShowsRead(write) ? Encoded : write.Time + Encoded;
}
