using Gossip.Hosting;
using Gossip.Messaging;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.SignalR.Tests.Samples;

/// <summary>The code of docs/web/signalr.md.</summary>
internal static class SignalRSamples
{
    public static void Add(IServiceCollection services, IConfiguration configuration)
    {
        #region signalr: several servers
        services.AddGossip(configuration.GetSection("Gossip")).AddMessaging();
        services.AddSignalR().AddGossip();
        #endregion
    }

    public static async Task ShowAsync(IPresence presence, CancellationToken cancellationToken)
    {
        #region signalr: presence
        bool isThere = presence.IsOnline("ada");

        await foreach (OnlineUser user in presence.WatchAsync(cancellationToken))
        {
            Console.WriteLine(user.IsOnline ? $"{user.Name} is on {string.Join(", ", user.Servers)}" : $"{user.Name} has gone");
        }
        #endregion

        _ = isThere;
    }
}
