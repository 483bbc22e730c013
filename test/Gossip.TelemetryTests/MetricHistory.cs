using System.Globalization;
using System.Text.Json.Nodes;
using OpenTelemetry;
using OpenTelemetry.Metrics;

namespace Gossip.TelemetryTests;

/// <summary>
/// What nodes have exported, with one sample for each minute of a test's own clock. It replays those samples to the alert rules in
/// <c>promtool</c>, once for each route to the store.
/// </summary>
internal sealed class MetricHistory : IDisposable
{
    private const string NodeLabel = "otel_scope_gossip_node";

    private readonly int _port = FreePort.Next().Port;
    private readonly MeterProvider _exporter;
    private readonly List<Series[]> _minutes = [];
    private readonly List<Func<MetricRoute, (string Kind, JsonObject Test)>> _expectations = [];

    public MetricHistory() => _exporter = Sdk.CreateMeterProviderBuilder()
        .AddMeter("Gossip*")
        .SetMaxMetricStreams(10_000)
        .AddView("*", new MetricStreamConfiguration { CardinalityLimit = 200 })
        .AddPrometheusHttpListener(options =>
        {
            options.Port = _port;
            options.ScrapeResponseCacheDurationMilliseconds = 0;
        })
        .Build();

    private string Now => $"{_minutes.Count - 1}m";

    /// <summary>Takes the samples of the next minute.</summary>
    /// <param name="targets">The names of the nodes that report, with the labels that the store adds to their series.</param>
    public async Task SampleAsync(IReadOnlyDictionary<string, Target> targets)
    {
        Scrape scrape = await TelemetryTest.ScrapeAsync(_port);
        Series[] samples =
        [
            .. from series in scrape.Series
               where AlertRules.Read(series) && targets.ContainsKey(series.Labels[NodeLabel])
               select targets[series.Labels[NodeLabel]].Label(series),
        ];
        Assert.That(samples.Select(series => series.Labels[NodeLabel]).Distinct(), Is.EquivalentTo(targets.Keys));
        _minutes.Add(samples);
    }

    /// <summary>Expects that exactly these alerts fire now, each for exactly these nodes.</summary>
    public void ExpectFiring(params (string Alert, string[] Nodes)[] alerts) =>
        Expect("ALERTS{alertstate=\"firing\"}", alerts);

    /// <summary>Expects that no alert has fired so far.</summary>
    public void ExpectNoneHasFired() => Expect($"last_over_time(ALERTS{{alertstate=\"firing\"}}[{_minutes.Count}m])", []);

    /// <summary>Expects that an alert fires now for one series, which has no tags of its own, and with this summary.</summary>
    public void ExpectSummary(string alert, string metric, string summary)
    {
        string now = Now;
        Series series = _minutes[^1].Single(each => each.Name == metric);
        _expectations.Add(route =>
        {
            var labels = new JsonObject { ["severity"] = AlertRules.All.Single(rule => rule.Name == alert).Severity };
            foreach ((string name, string value) in route.Deliver(series).Labels)
            {
                labels[name] = value;
            }

            var firing = new JsonObject { ["exp_labels"] = labels, ["exp_annotations"] = new JsonObject { ["summary"] = summary } };
            var test = new JsonObject { ["eval_time"] = now, ["alertname"] = alert, ["exp_alerts"] = new JsonArray(firing) };
            return ("alert_rule_test", test);
        });
    }

    /// <summary>Fails unless all that was expected holds on each route.</summary>
    /// <param name="routes">By default, all.</param>
    public async Task VerifyAsync(IEnumerable<MetricRoute>? routes = null)
    {
        Assert.That(_expectations, Is.Not.Empty);
        await Promtool.RunAsync(new JsonObject
        {
            ["rule_files"] = new JsonArray(AlertRules.FullPath),
            ["evaluation_interval"] = "1m",
            ["tests"] = new JsonArray([.. (routes ?? MetricRoute.All).Select(TestOf)]),
        });
    }

    public void Dispose() => _exporter.Dispose();

    private void Expect(string query, (string Alert, string[] Nodes)[] alerts)
    {
        string now = Now;
        _expectations.Add(route =>
        {
            IEnumerable<JsonObject> samples =
                from alert in alerts
                from node in alert.Nodes
                select new JsonObject { ["labels"] = $"{{alertname=\"{alert.Alert}\", {route.InstanceLabel}=\"{node}\"}}", ["value"] = 1 };
            return ("promql_expr_test", new JsonObject
            {
                ["expr"] = $"group by (alertname, {route.InstanceLabel}) ({query})",
                ["eval_time"] = now,
                ["exp_samples"] = new JsonArray([.. samples]),
            });
        });
    }

    private JsonObject TestOf(MetricRoute route)
    {
        var test = new JsonObject { ["name"] = route.Name, ["interval"] = "1m", ["input_series"] = new JsonArray([.. InputOf(route)]) };
        IEnumerable<(string Kind, JsonObject Test)> expected = _expectations.Select(expectation => expectation(route));
        foreach (IGrouping<string, JsonObject> tests in expected.GroupBy(each => each.Kind, each => each.Test))
        {
            test[tests.Key] = new JsonArray([.. tests]);
        }

        return test;
    }

    private IEnumerable<JsonObject> InputOf(MetricRoute route)
    {
        Dictionary<string, double>[] minutes =
            [.. _minutes.Select(minute => minute.Select(route.Deliver).ToDictionary(series => series.Selector, series => series.Value))];
        string missing = route.MarksStaleSeries ? "stale" : "_";
        foreach (string selector in minutes.SelectMany(minute => minute.Keys).Distinct())
        {
            IEnumerable<string> values = minutes.Select(
                minute => minute.TryGetValue(selector, out double value) ? value.ToString(CultureInfo.InvariantCulture) : missing);
            yield return new JsonObject { ["series"] = selector, ["values"] = string.Join(' ', values) };
        }
    }
}
