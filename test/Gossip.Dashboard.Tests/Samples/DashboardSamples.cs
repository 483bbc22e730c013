using Microsoft.AspNetCore.Builder;

namespace Gossip.Dashboard.Tests.Samples;

/// <summary>The code of docs/operations/looking-into-a-cluster.md.</summary>
internal static class DashboardSamples
{
    public static void Map(WebApplication app)
    {
        #region dashboard: the page
        app.MapGossip("/cluster").RequireAuthorization("operators");
        #endregion
    }
}
