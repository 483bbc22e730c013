using Gossip.Messaging;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Samples;

/// <summary>The beginning of a web application that is also its own command.</summary>
internal static class Command
{
    public static async Task RunAsync(WebApplicationBuilder builder, string[] args)
    {
        #region command
        if (args is ["clear-cache"])
        {
            HostApplicationBuilder command = Host.CreateApplicationBuilder(new HostApplicationBuilderSettings
            {
                ApplicationName = builder.Environment.ApplicationName,
                EnvironmentName = builder.Environment.EnvironmentName,
            });
            command.Configuration.AddConfiguration(builder.Configuration);
            command.Configuration["Gossip:NodeName"] = $"command-{Guid.NewGuid():N}";
            command.Configuration["Gossip:SparePorts"] = "50";
            command.Configuration["StartupTimeoutSeconds"] ??= "60";
            command.AddGossip().Services.AddDistributedMemoryCache();

            using IHost host = command.Build();
            await host.StartAsync();
            await host.Services.GetRequiredService<IDistributedCache>().RemoveAsync("prices");
            await host.Services.GetRequiredService<Messenger>().FlushAsync();
            await host.StopAsync();
            return;
        }
        #endregion
    }
}
