using Microsoft.Extensions.Logging;

namespace Gossip.Dashboard;

/// <summary>All log messages of this package with their stable event ids. The category is "Gossip.Dashboard".</summary>
internal sealed partial class DashboardLog(ILogger logger)
{
    public const string Category = "Gossip.Dashboard";

    [LoggerMessage(
        120, LogLevel.Warning,
        "The page of the cluster is closed, because it has no authorisation policy. Add one: app.MapGossip(...).RequireAuthorization(...). Until then, open the page on this machine with ?code={Code} at the end of its address. The code is valid until the end of tomorrow (UTC), on {Instances}")]
    public partial void IsClosed(string code, string instances);

    [LoggerMessage(121, LogLevel.Error, "Collecting the data for the page of the cluster failed. Open pages connect again")]
    public partial void FeedFailed(Exception exception);
}
