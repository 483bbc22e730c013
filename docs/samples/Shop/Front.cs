using System.Diagnostics;
using Yarp.ReverseProxy;
using Yarp.ReverseProxy.Configuration;
using Yarp.ReverseProxy.Model;

namespace Shop;

/// <summary>The one address of the shop: a proxy that finds the instances through the cluster. It also starts them.</summary>
internal static class Front
{
    public static async Task RunAsync(string[] args)
    {
        WebApplicationBuilder builder = WebApplication.CreateBuilder(new WebApplicationOptions { Args = args, ContentRootPath = AppContext.BaseDirectory });
        builder.AddGossip();
        builder.Services.AddGossipServiceDiscovery();
        builder.Services.AddHostedService<Instances>();
        builder.Services.AddReverseProxy()
            .LoadFromMemory(
                [new RouteConfig { RouteId = "shop", ClusterId = "shop", Match = new RouteMatch { Path = "{**path}" } }],
                [new ClusterConfig { ClusterId = "shop", Destinations = new Dictionary<string, DestinationConfig> { ["shop"] = new() { Address = "http://shop" } } }])
            .AddServiceDiscoveryDestinationResolver();

        WebApplication app = builder.Build();
        app.MapReverseProxy();
        await app.RunAsync();
    }

    /// <summary>Keeps three instances running, each a process of its own.</summary>
    private sealed class Instances(IProxyStateLookup proxy, IConfiguration configuration) : BackgroundService
    {
        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            Task[] running = [.. Enumerable.Range(1, 3).Select(number => KeepRunningAsync($"shop-{number}", stoppingToken))];
            while (!proxy.TryGetCluster("shop", out ClusterState? shop) || shop.DestinationsState.AvailableDestinations.Count < running.Length)
            {
                await Task.Delay(50, stoppingToken);
            }

            Console.WriteLine($"Open {configuration["Urls"]} in two browser windows, and end any instance with kill -9.");
            await Task.WhenAll(running);
        }

        private static async Task KeepRunningAsync(string name, CancellationToken stoppingToken)
        {
            while (!stoppingToken.IsCancellationRequested)
            {
                using Process process = Start(name);
                Console.WriteLine($"{name} runs as process {process.Id}.");
                await process.WaitForExitAsync(stoppingToken);
                Console.WriteLine($"{name} has ended, and comes back in 10 seconds.");
                await Task.Delay(TimeSpan.FromSeconds(10), stoppingToken);
            }
        }

        private static Process Start(string name)
        {
            var start = new ProcessStartInfo(Environment.ProcessPath!, ["instance", "--urls", "http://127.0.0.1:0"]) { RedirectStandardInput = true };
            start.Environment["Gossip__NodeName"] = name; // for the page to show
            return Process.Start(start)!;
        }
    }
}
