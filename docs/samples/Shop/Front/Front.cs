using Yarp.ReverseProxy.Configuration;
using Yarp.ReverseProxy.Forwarder;
using Yarp.ReverseProxy.Model;

namespace Shop;

/// <summary>The one address of the shop: a proxy that finds the instances through the cluster. It also starts them.</summary>
internal static class Front
{
    /// <summary>The service that the instances publish, and the proxy's name for them.</summary>
    public const string Service = "shop";

    /// <summary>While service discovery knows no instance, it gives the proxy the name of the service instead.</summary>
    public static bool IsInstance(DestinationState destination) => new Uri(destination.Model.Config.Address).Host != Service;

    public static async Task RunAsync(WebApplicationBuilder builder, string[] args)
    {
        Console.WriteLine($"Starting a proxy and {Instances.Count} instances of the shop.");

        // The front is a member of the cluster, but no instance of the shop: it has no sessions, and does not count for a majority.
        builder.Configuration["Gossip:NodeName"] = "front";
        builder.Configuration["Gossip:Application"] = "Proxy";
        builder.AddGossip();
        builder.Services.AddGossipServiceDiscovery();
        builder.Services.AddHostedService(services => ActivatorUtilities.CreateInstance<Instances>(services, [args]));

        var route = new RouteConfig { RouteId = Service, ClusterId = Service, Match = new RouteMatch { Path = "{**path}" } };
        var destinations = new Dictionary<string, DestinationConfig> { [Service] = new() { Address = $"http://{Service}" } };
        builder.Services.AddReverseProxy()
            .LoadFromMemory([route], [new ClusterConfig { ClusterId = Service, Destinations = destinations }])
            .AddServiceDiscoveryDestinationResolver();

        // Failover reports failed requests in place of the proxy, which would log a stack trace for each connection of a killed instance.
        builder.Logging.AddFilter($"{typeof(IHttpForwarder).Namespace}.HttpForwarder", LogLevel.Error);

        WebApplication app = builder.Build();
        app.MapReverseProxy(proxy => proxy.UseMiddleware<Failover>());
        await app.RunAsync();
    }
}
