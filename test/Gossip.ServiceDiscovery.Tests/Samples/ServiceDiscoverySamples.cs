using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.ServiceDiscovery.Tests.Samples;

/// <summary>The code of docs/web/service-discovery.md.</summary>
internal static class ServiceDiscoverySamples
{
    public static void Publish(IServiceCollection services, IConfiguration configuration)
    {
        #region service discovery: publish the server
        services.AddGossip(configuration.GetSection("Gossip")).PublishService("orders");
        #endregion

        #region service discovery: publish
        services.AddGossip(configuration.GetSection("Gossip"))
            .PublishService("orders", 8080)
            .PublishService("orders", 8443, "https")
            .PublishService("orders", 9000, name: "admin");
        #endregion
    }

    public static void PublishWhileReady(IServiceCollection services, IConfiguration configuration)
    {
        #region service discovery: publish while ready
        services.AddHealthChecks().AddGossip(tags: ["ready"]);
        services.AddGossip(configuration.GetSection("Gossip")).PublishService("orders").PublishWhileHealthy("ready");
        #endregion
    }

    public static void Consume(IServiceCollection services, IConfiguration configuration)
    {
        #region service discovery: consume
        services.AddGossip(configuration.GetSection("Gossip"));
        services.AddGossipServiceDiscovery();
        IHttpClientBuilder orders = services.AddHttpClient("orders", client => client.BaseAddress = new Uri("https+http://orders"));
        orders.AddStandardResilienceHandler();
        orders.AddServiceDiscovery();
        #endregion
    }

    public static async Task UpdateAsync(Cluster cluster, byte[] application)
    {
        #region service discovery: metadata of one's own
        await cluster.ChangeMetadataAsync(before => ServiceRecord.Write(application, ServiceRecord.Read(before.Span)));
        #endregion
    }
}
