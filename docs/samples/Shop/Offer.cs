using Gossip.Jobs;
using Gossip.Messaging;
using Microsoft.AspNetCore.SignalR;

namespace Shop;

/// <summary>Announces an offer. Visitors get it once, however many instances there are.</summary>
internal sealed class Offer(IHubContext<ShopHub> hub, Messenger messenger) : IScheduledJob
{
    public Task RunAsync(DateTimeOffset dueTime, CancellationToken cancellationToken) =>
        hub.Clients.All.SendAsync("offered", $"Offer of {dueTime:HH:mm:ss}: a free coffee with every bread", messenger.NodeName, cancellationToken);
}
