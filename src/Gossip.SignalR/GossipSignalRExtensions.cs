using Gossip.Messaging;
using Gossip.SignalR;
using Gossip.SignalR.Presence;
using Gossip.SignalR.Servers;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection.Extensions;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Connects the SignalR hubs of all servers in a cluster.</summary>
public static class GossipSignalRExtensions
{
    /// <summary>
    /// Lets the hubs of this server reach the clients of all servers of the application, and adds <see cref="IPresence"/>. Needs a cluster with a messenger
    /// (<c>AddGossip(…).AddMessaging()</c>). All servers must have the same hub protocols.
    /// </summary>
    /// <param name="builder">SignalR.</param>
    /// <param name="clusterName">
    /// The name under which the cluster was added with <c>AddGossip</c>; <see langword="null"/> for the cluster without a name.
    /// </param>
    /// <returns>SignalR.</returns>
    public static ISignalRServerBuilder AddGossip(this ISignalRServerBuilder builder, string? clusterName = null)
    {
        ArgumentNullException.ThrowIfNull(builder);
        string name = clusterName ?? Options.Options.DefaultName;
        builder.Services.AddSingleton(services => MessengerOf(services, name));
        builder.Services.TryAddSingleton(typeof(HubFormats<>));
        builder.Services.Replace(ServiceDescriptor.Singleton(typeof(HubLifetimeManager<>), typeof(GossipHubLifetimeManager<>)));
        builder.Services.TryAddSingleton<HubPresence>();
        builder.Services.TryAddSingleton<IPresence>(services => services.GetRequiredService<HubPresence>());
        builder.Services.OpenWithMessenger((services, _) => services.GetRequiredService<HubPresence>().Start(), name);
        HubReach.Add(builder.Services, name);
        return builder;
    }

    private static HubMessenger MessengerOf(IServiceProvider services, string cluster)
    {
        if (services.GetClusterService<Messenger>(cluster) is not { } messenger)
        {
            string name = cluster.Length > 0 ? $"\"{cluster}\", " : "";
            throw new InvalidOperationException(
                $"SignalR needs the messenger of a cluster. Add one: services.AddGossip({name}…).AddMessaging().");
        }

        return new HubMessenger(
            messenger, services.GetRequiredClusterService<IMessengerAccessor>(cluster), services.GetRequiredService<HubReach>());
    }
}
