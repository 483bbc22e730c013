using System.Diagnostics.Metrics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Gossip.TelemetryTests;

/// <summary>
/// The dashboard in docs/grafana-dashboard.json asks for what the exporter for Prometheus gives. Most counters appear only after something went wrong,
/// so a meter measures everything that docs/reference/telemetry.md lists; other tests compare that page with the code.
/// </summary>
internal sealed partial class GrafanaTests : TelemetryTest
{
    private static readonly JsonNode Dashboard = JsonNode.Parse(Repository.Read("docs/grafana-dashboard.json"))!;

    private static IEnumerable<string> Queries =>
        from panel in Dashboard["panels"]!.AsArray()
        from target in panel!["targets"]!.AsArray()
        select (string)target!["expr"]!;

    [Test]
    public async Task Every_query_of_the_dashboard_finds_series_with_its_labels()
    {
        Scrape exported = await ExportEverythingAsync();

        Assert.That(Queries.Count(), Is.GreaterThan(15));
        Assert.Multiple(() =>
        {
            foreach (string query in Queries)
            {
                string[] grouped = [.. Grouping().Matches(query).SelectMany(match => match.Groups[1].Value.Split(", "))];
                foreach (Match selector in Selector().Matches(Grouping().Replace(query, "")))
                {
                    Assert.That(
                        exported.LabelsOf(selector.Groups[1].Value).Where(labels => Fits(labels, selector.Groups[2].Value) && grouped.All(labels.ContainsKey)),
                        Is.Not.Empty,
                        $"{selector.Value} in {query}");
                }
            }
        });
    }

    [Test]
    public async Task A_node_exports_exactly_what_the_page_lists()
    {
        int port = FreePort.Next().Port;
        using MeterProvider metrics = Sdk.CreateMeterProviderBuilder().AddMeter("Gossip").AddPrometheusHttpListener(options => options.Port = port).Build();
        Cluster first = await StartAsync(), second = await StartAsync();
        await second.JoinAsync([$"{first.LocalMember.EndPoint}"]);

        Scrape real = await EventuallyAsync(() => ScrapeAsync(port), seen => seen.Names.Contains("gossip_probes_total"), seen => seen.Text);

        Assert.That(
            real.Names.Where(name => name.StartsWith("gossip_", StringComparison.Ordinal)), Is.SubsetOf((await ExportEverythingAsync()).Names));
    }

    /// <summary>Measures each instrument of docs/reference/telemetry.md once with every combination of its tags, and reads what comes out.</summary>
    private static async Task<Scrape> ExportEverythingAsync()
    {
        string name = $"{Guid.NewGuid()}";
        using var meter = new Meter(new MeterOptions(name) { Tags = [new("gossip.node", "a")] });
        int port = FreePort.Next().Port;
        using MeterProvider metrics = Sdk.CreateMeterProviderBuilder().AddMeter(name).AddPrometheusHttpListener(options => options.Port = port).Build();
        var page = new DocumentationPage("docs/reference/telemetry.md");
        foreach (string[] row in page.RowsOf("instrument").Concat(page.RowsOf("metric")))
        {
            Action<KeyValuePair<string, object?>[]> measure = Create(meter, row[0].Trim('`'), row[1], row[2].Trim('`'));
            foreach (KeyValuePair<string, object?>[] tags in Combinations(row[3]))
            {
                measure(tags);
            }
        }

        return await ScrapeAsync(port);
    }

    private static Action<KeyValuePair<string, object?>[]> Create(Meter meter, string name, string kind, string unit)
    {
        switch (kind)
        {
            case "counter":
                Counter<long> counter = meter.CreateCounter<long>(name, unit);
                return tags => counter.Add(1, tags);
            case "up-down counter":
                UpDownCounter<long> sum = meter.CreateUpDownCounter<long>(name, unit);
                return tags => sum.Add(1, tags);
            case "gauge":
                Gauge<long> gauge = meter.CreateGauge<long>(name, unit);
                return tags => gauge.Record(1, tags);
            case "histogram":
                Histogram<double> histogram = meter.CreateHistogram<double>(name, unit);
                return tags => histogram.Record(1, tags);
            default:
                throw new AssertionException($"{name} is a {kind}.");
        }
    }

    /// <summary>Reads a cell such as <c>`gossip.role`: `initiator`, `responder`; `gossip.queue`</c>.</summary>
    private static IEnumerable<KeyValuePair<string, object?>[]> Combinations(string cell)
    {
        IEnumerable<KeyValuePair<string, object?>[]> all = [[]];
        foreach (string tag in cell.Split(';', StringSplitOptions.RemoveEmptyEntries))
        {
            string[] words = [.. DocumentationPage.CodeIn(tag)];
            string[] values = words.Length > 1 ? words[1..] : ["any"];
            all = [.. all.SelectMany(tags => values.Select(value => (KeyValuePair<string, object?>[])[.. tags, new(words[0], value)]))];
        }

        return all;
    }

    /// <summary>Whether labels fit what stands between the braces of a query.</summary>
    private static bool Fits(IReadOnlyDictionary<string, string> labels, string matchers) => Matcher().Matches(matchers).All(matcher =>
    {
        if (!labels.TryGetValue(matcher.Groups[1].Value, out string? label))
        {
            return false;
        }

        string value = matcher.Groups[3].Value.Replace("$node", ".*", StringComparison.Ordinal);
        return matcher.Groups[2].Value switch
        {
            "=" => label == value,
            "!=" => label != value,
            // Each of the alternatives is a value that exists.
            _ => value.Split('|').Contains(label) || value == ".*",
        };
    });

    [GeneratedRegex(@"\bby \(([^)]+)\)")]
    private static partial Regex Grouping();

    [GeneratedRegex(@"\b(gossip_\w+)\{([^}]*)\}")]
    private static partial Regex Selector();

    [GeneratedRegex(@"(\w+)(=~|!=|=)""([^""]*)""")]
    private static partial Regex Matcher();
}
