namespace Gossip.Jobs.Schedules;

/// <summary>
/// A span of due times in which a job has run. A job whose progress is far ahead of the clock continues from now, and cannot tell which
/// of the two is wrong. Its stretches keep it from repeating a due time in either case.
/// </summary>
/// <param name="From">The first due time.</param>
/// <param name="To">The last one.</param>
internal sealed record Stretch(DateTimeOffset From, DateTimeOffset To)
{
    /// <summary>A job gets a new one with each leap of the clock, and with each outage of more than a day.</summary>
    private const int MostKept = 8;

    /// <summary>Due times that are left out for longer than this end a stretch.</summary>
    private static readonly TimeSpan LongestGap = TimeSpan.FromDays(1);

    public static bool Contain(Stretch[]? stretches, DateTimeOffset due) =>
        stretches?.Any(stretch => stretch?.From <= due && due <= stretch.To) == true;

    /// <summary>Returns the stretches with one more due time. The latest is the last.</summary>
    public static Stretch[] Add(Stretch[]? stretches, DateTimeOffset due, Schedule schedule)
    {
        stretches ??= [];
        if (Contain(stretches, due))
        {
            return stretches;
        }

        bool continues = stretches is [.., { } last] && last.To < due && (due - last.To <= LongestGap || schedule.After(last.To) >= due);
        return continues ? [.. stretches[..^1], stretches[^1] with { To = due }] : [.. stretches.TakeLast(MostKept - 1), new(due, due)];
    }
}
