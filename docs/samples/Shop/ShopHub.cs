using System.Runtime.CompilerServices;
using Gossip;
using Gossip.Messaging;
using Gossip.SignalR;
using Microsoft.AspNetCore.Authorization;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.OutputCaching;
using Microsoft.AspNetCore.SignalR;

namespace Shop;

/// <summary>What the page talks to.</summary>
[Authorize]
internal sealed class ShopHub(Cluster cluster, Messenger messenger, IPresence presence, IOutputCacheStore pages) : Hub
{
    private static readonly Dictionary<string, decimal> FirstPrices = new() { ["Apples"] = 2.40m, ["Bread"] = 3.10m, ["Coffee"] = 2.90m };

    private readonly ReplicatedMap<decimal> _prices = messenger.Map<decimal>("prices");

    /// <summary>The name of the instance that serves this visitor.</summary>
    public string Server() => cluster.LocalMember.Name;

    /// <summary>What the page needs to greet the visitor. Only a developer is invited to kill the instance.</summary>
    public object Welcome([FromServices] IHostEnvironment environment) => new
    {
        Visitor = Context.UserIdentifier,
        Kill = environment.IsDevelopment() ? Instance.KillCommand(Environment.ProcessId) : null,
    };

    /// <summary>Sends a chat message to all visitors, whichever instance serves them.</summary>
    public Task Say(string text) => Clients.All.SendAsync("said", Context.UserIdentifier, text);

    /// <summary>Changes a price on all instances.</summary>
    public async Task SetPrice(string product, decimal price)
    {
        await _prices.SetAsync(product, price);
        await pages.EvictByTagAsync("prices", CancellationToken.None);
    }

    /// <summary>The page /prices.</summary>
    public static async Task<Dictionary<string, decimal>> ReadPriceListAsync(Messenger messenger)
    {
        var list = new Dictionary<string, decimal>();
        foreach ((string product, decimal first) in FirstPrices)
        {
            list[product] = await messenger.Map<decimal>("prices").ReadAsync(product) is { IsFound: true } price ? price.Value : first;
        }

        return list;
    }

    /// <summary>The prices, and each change from now on.</summary>
    public async IAsyncEnumerable<KeyValuePair<string, decimal>> Prices([EnumeratorCancellation] CancellationToken cancellationToken)
    {
        foreach (KeyValuePair<string, decimal> price in FirstPrices.Where(price => !_prices.ContainsKey(price.Key)))
        {
            yield return price;
        }

        await foreach (MapChange<decimal> change in _prices.WatchAsync(cancellationToken))
        {
            yield return new(change.Key, change.Value);
        }
    }

    /// <summary>Who is online and where, and each change from now on.</summary>
    public IAsyncEnumerable<OnlineUser> Visitors(CancellationToken cancellationToken) => presence.WatchAsync(cancellationToken);
}
