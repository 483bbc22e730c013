using System.Globalization;
using System.Text.Json.Nodes;

namespace Gossip.TelemetryTests;

/// <summary>Evaluates queries with Prometheus' own engine, as a unit test of <c>promtool</c>.</summary>
/// <param name="stored">The series. Each has had its value for five minutes.</param>
internal sealed class Promtool(IEnumerable<Series> stored)
{
    private readonly JsonArray _expectations = [];

    /// <summary>Adds a query, and all series that it must return.</summary>
    public void Expect(string query, params (string Labels, double Value)[] results) => _expectations.Add(new JsonObject
    {
        ["expr"] = query,
        ["eval_time"] = "5m",
        ["exp_samples"] = new JsonArray([.. results.Select(each => new JsonObject { ["labels"] = each.Labels, ["value"] = each.Value })]),
    });

    /// <summary>Fails unless each query returns what is expected.</summary>
    public async Task VerifyAsync()
    {
        Assert.That(_expectations, Is.Not.Empty);
        var test = new JsonObject
        {
            ["interval"] = "1m",
            ["input_series"] = new JsonArray([.. stored.Select(InputOf)]),
            ["promql_expr_test"] = _expectations.DeepClone(),
        };

        await RunAsync(new JsonObject { ["tests"] = new JsonArray(test) });
    }

    /// <summary>Fails unless all tests of a test file pass.</summary>
    public static async Task RunAsync(JsonObject content)
    {
        // JSON is also YAML.
        string file = Path.Combine(TemporaryFolder.Create("promtool"), "test.yml");
        await File.WriteAllTextAsync(file, content.ToJsonString());
        (int exitCode, string output, string errors) = await ChildProcess.RunAsync("promtool", "test", "rules", file);
        Assert.That(exitCode, Is.Zero, $"{output}\n{errors}");
    }

    private static JsonObject InputOf(Series series) => new()
    {
        ["series"] = series.Selector,
        ["values"] = string.Create(CultureInfo.InvariantCulture, $"{series.Value}+0x5"),
    };
}
