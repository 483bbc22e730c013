namespace Gossip.TelemetryTests;

/// <summary>A way on which metrics reach a store, and what it makes of their names and labels.</summary>
/// <param name="Name">For the names of tests.</param>
/// <param name="JobLabel">The label that has the name of the application.</param>
/// <param name="InstanceLabel">The label that tells the instances apart.</param>
/// <param name="MeterTagPrefix">The start of the label of a meter's tag, or <see langword="null"/> if such tags are dropped.</param>
/// <param name="RatioSuffix">The end of the name of a gauge with the unit 1.</param>
internal sealed record MetricRoute(string Name, string JobLabel, string InstanceLabel, string? MeterTagPrefix, string RatioSuffix)
{
    private const string ScrapedPrefix = "otel_scope_";

    private static readonly string[] Ratios =
    [
        .. from row in new DocumentationPage("docs/reference/telemetry.md").TableRows
           where row is [_, "gauge", "`1`", ..]
           select row[0].Trim('`').Replace('.', '_'),
    ];

    public static MetricRoute[] All { get; } =
    [
        new("scraped", "job", "instance", ScrapedPrefix, "") { MarksStaleSeries = true },
        new("OTLP to Prometheus", "job", "instance", null, "_ratio"),
        new("OTLP with promote_scope_metadata", "job", "instance", ScrapedPrefix, "_ratio"),
        new("OTLP to VictoriaMetrics", "service_name", "service_instance_id", "scope_attributes_", "_ratio"),
    ];

    public static IEnumerable<MetricRoute> WithMeterTags => All.Where(route => route.MeterTagPrefix is not null);

    /// <summary>The routes on which the dashboard offers nodes and clusters to choose from.</summary>
    public static IEnumerable<MetricRoute> WithChoices => All.Where(route => route.MeterTagPrefix == ScrapedPrefix);

    /// <summary>Whether the series of an instance end when it stops. Otherwise queries get their last values for five minutes.</summary>
    public bool MarksStaleSeries { get; private init; }

    /// <summary>Returns what the store has of a series that the exporter for Prometheus gives. Each node is an instance.</summary>
    public Series Deliver(Series exported)
    {
        Dictionary<string, string> labels = new() { [InstanceLabel] = exported.Labels[$"{ScrapedPrefix}gossip_node"] };
        foreach ((string name, string value) in exported.Labels)
        {
            if (!name.StartsWith(ScrapedPrefix, StringComparison.Ordinal))
            {
                labels[name == "job" ? JobLabel : name] = value;
            }
            else if (MeterTagPrefix is not null)
            {
                labels[MeterTagPrefix + name[ScrapedPrefix.Length..]] = value;
            }
        }

        return new Series(Ratios.Contains(exported.Name) ? exported.Name + RatioSuffix : exported.Name, labels, exported.Value);
    }

    public override string ToString() => Name;
}
