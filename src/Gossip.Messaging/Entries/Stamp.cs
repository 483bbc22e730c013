namespace Gossip.Messaging.Entries;

/// <summary>
/// When an entry was written, by a hybrid logical clock (Kulkarni et al., 2014): the time of day, but always later than the version that the
/// write replaces. Of two versions of an entry the one with the later stamp wins on every member.
/// </summary>
/// <param name="Time">In ticks of 100 ns since the year 1, UTC.</param>
/// <param name="Writer">The instance of the writer's messenger, which decides between equal times.</param>
internal readonly record struct Stamp(long Time, ulong Writer) : IComparable<Stamp>
{
    /// <summary>Returns the stamp of a write.</summary>
    /// <param name="replaced">The time of the version that it replaces, or 0.</param>
    /// <param name="now">The time of day.</param>
    /// <param name="writer">The writer.</param>
    public static Stamp After(long replaced, long now, ulong writer) => new(Math.Max(now, replaced + 1), writer);

    public int CompareTo(Stamp other) => Time == other.Time ? Writer.CompareTo(other.Writer) : Time.CompareTo(other.Time);
}
