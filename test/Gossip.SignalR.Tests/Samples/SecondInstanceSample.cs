using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Hosting;

namespace Gossip.SignalR.Tests.Samples;

/// <summary>The first code of the README.</summary>
internal static class SecondInstanceSample
{
    public static void Add(string[] args)
    {
        #region second instance: everything
        WebApplicationBuilder builder = WebApplication.CreateBuilder(args);
        builder.AddGossip(); // the instances share logins, sessions, SignalR messages and changes of caches

        WebApplication app = builder.Build();
        app.MapGossip("/cluster"); // optional: a live page of the cluster
        app.Run();
        #endregion
    }
}
