using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Samples;

/// <summary>A worker service that sends to the clients of a web application.</summary>
internal static class Worker
{
    public static void Configure(IHostApplicationBuilder builder)
    {
        #region worker
        builder.Configuration["Gossip:ClusterName"] = "Shop.Web";
        builder.Configuration["Gossip:Application"] = "Shop.Web";
        builder.AddGossip();
        builder.Services.AddSignalR();
        #endregion
    }
}
