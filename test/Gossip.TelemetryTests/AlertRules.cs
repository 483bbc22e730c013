using System.Text.RegularExpressions;

namespace Gossip.TelemetryTests;

/// <summary>The alerts of docs/prometheus-alerts.yml.</summary>
internal static partial class AlertRules
{
    private const string PathInRepository = "docs/prometheus-alerts.yml";

    private static readonly string Text = Repository.Read(PathInRepository);

    public static string FullPath => Path.Combine(Repository.Root, PathInRepository);

    public static IEnumerable<(string Name, string Severity, string Summary)> All =>
        from rule in Text.Split("- alert: ").Skip(1)
        select (rule[..rule.IndexOf('\n', StringComparison.Ordinal)], Severity().Match(rule).Groups[1].Value, SummaryOf(rule));

    /// <summary>Returns whether a rule reads the metric of a scraped series.</summary>
    public static bool Read(Series series) => Text.Contains(series.Name, StringComparison.Ordinal);

    private static string SummaryOf(string rule) =>
        string.Join(' ', Summary().Match(rule).Groups[1].Captures.Select(line => line.Value));

    [GeneratedRegex(@"severity: (\w+)")]
    private static partial Regex Severity();

    [GeneratedRegex(@"summary: >-(?:\n {12}(.+))+")]
    private static partial Regex Summary();
}
