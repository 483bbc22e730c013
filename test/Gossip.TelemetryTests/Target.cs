namespace Gossip.TelemetryTests;

/// <summary>What the store knows of an instance, and adds to all its series as labels.</summary>
internal sealed record Target(string Job = "shop", string Namespace = "production")
{
    public Series Label(Series series) =>
        series with { Labels = new Dictionary<string, string>(series.Labels) { ["job"] = Job, ["namespace"] = Namespace } };
}
