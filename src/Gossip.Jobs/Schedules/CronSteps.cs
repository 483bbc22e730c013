using System.Globalization;
using System.Text.RegularExpressions;

namespace Gossip.Jobs.Schedules;

/// <summary>
/// Handles the long steps that crontab takes and Cronos refuses. A step begins again with its field, so one that is as long as the field
/// is due only at its start: <c>*/60</c> for minutes is <c>0</c>. A longer one stays refused, because <c>*/90</c> looks like every
/// 90 minutes, and is every hour.
/// </summary>
internal static partial class CronSteps
{
    /// <summary>The fields of an expression with seconds.</summary>
    private static readonly Field[] Fields =
    [
        new(Length: 60, "seconds", First: "0", IsTimeOfDay: true),
        new(Length: 60, "minutes", First: "0", IsTimeOfDay: true),
        new(Length: 24, "hours", First: "0", IsTimeOfDay: true),
        new(Length: 31, "days", First: "1", IsTimeOfDay: false),
        new(Length: 12, "months", First: "1", IsTimeOfDay: false),
        new(Length: 7, "days", First: "SUN", IsTimeOfDay: false),
    ];

    /// <summary>Replaces each step that is as long as its field, where Cronos needs that. What Cronos takes stays as it is.</summary>
    /// <param name="fields">Five or six fields, or a macro.</param>
    /// <exception cref="FormatException">A step is longer than its field.</exception>
    public static IEnumerable<string> Rewrite(string[] fields) =>
        fields.Zip(Fields[^fields.Length..], (text, field) => ItemWithStep().Replace(text, item => Rewrite(item, field)));

    private static string Rewrite(Match item, Field field)
    {
        string start = item.Groups["start"].Success ? item.Groups["start"].Value : field.First;
        int step = int.Parse(item.Groups["step"].ValueSpan, CultureInfo.InvariantCulture);
        if (step > field.Length)
        {
            throw new FormatException(
                $"The step in '{item.Value}' is longer than its field, which begins again after {field.Length} {field.Unit}. "
                + $"For what crontab does with it, write '{start}' in its place. For a longer interval, check the date in the job, or give "
                + "several expressions, as in '0 0/3 * * *; 30 1/3 * * *' for every 90 minutes.");
        }

        bool needsReplacing = field.IsTimeOfDay && step == field.Length;
        return needsReplacing && HasValidEnd(item, field) ? start : item.Value;
    }

    /// <summary>Cronos checks the start of a range, but does not see an end that was left out.</summary>
    private static bool HasValidEnd(Match item, Field field) =>
        item.Groups["end"] is not { Success: true } end
        || (int.TryParse(end.ValueSpan, CultureInfo.InvariantCulture, out int last) && last < field.Length);

    /// <summary>An item of a list, such as <c>*/60</c>, <c>5/60</c> or <c>MON-FRI/8</c>.</summary>
    [GeneratedRegex("(?<=^|,)([*?]|(?<start>[0-9A-Za-z]+)(-(?<end>[0-9A-Za-z]+))?)/(?<step>[0-9]{1,9})(?=,|$)")]
    private static partial Regex ItemWithStep();

    /// <param name="Length">How many values the field has.</param>
    /// <param name="Unit">What it counts.</param>
    /// <param name="First">Its first value.</param>
    /// <param name="IsTimeOfDay">Whether it is the second, minute or hour. In the others, Cronos takes a step of their length.</param>
    private sealed record Field(int Length, string Unit, string First, bool IsTimeOfDay);
}
