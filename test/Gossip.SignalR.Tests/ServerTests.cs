using Gossip.Messaging;
using Gossip.SignalR.Servers;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.SignalR.Tests;

/// <summary>What passes between the servers of a hub.</summary>
internal sealed class ServerTests : HubClusterTests
{
    private static readonly HubTopics Topics = new(typeof(ChatHub));

    [Test]
    public async Task Only_servers_that_need_a_message_get_it()
    {
        HubServer[] servers = [await Servers.StartServerAsync(), await Servers.StartServerAsync(), await Servers.StartServerAsync()];
        await servers[0].ConnectAsync("ada");
        TestClient bob = await servers[1].ConnectAsync("bob");
        await bob.Connection.InvokeAsync("Join", "chess");
        IHubClients clients = servers[0].Hub.Clients;
        await clients.Group("chess").SendAsync("Say", "group");
        await clients.User("bob").SendAsync("Say", "user");
        await clients.Client(bob.Id).SendAsync("Say", "client");
        await clients.All.SendAsync("Say", "all");
        await clients.User("ada").SendAsync("Say", "local user");
        await MessengerOf(servers[0]).FlushAsync();
        Assert.That(MessengerOf(servers[0]).GetStatistics().Published, Is.EqualTo(4));
        Assert.That(servers.Select(server => MessengerOf(server).GetStatistics().Received), Is.EqualTo([0, 4, 0]));
    }

    [Test]
    public async Task A_server_unsubscribes_from_the_topics_of_a_client_that_has_gone()
    {
        (HubServer first, HubServer second) = (await Servers.StartServerAsync(), await Servers.StartServerAsync());
        TestClient client = await second.ConnectAsync("ada");
        await client.Connection.InvokeAsync("Join", "chess");
        string[] topics = [Topics.All, Topics.Connection(client.Id), Topics.User("ada"), Topics.Group("everybody"), Topics.Group("chess")];
        await Eventually.Async(() => topics.All(MessengerOf(first).HasOtherSubscribers));
        await client.Connection.StopAsync();
        await Eventually.Async(() => !topics.Any(MessengerOf(first).HasOtherSubscribers));
    }

    [Test]
    public async Task Calls_and_group_changes_end_when_the_server_of_the_client_is_lost()
    {
        Servers.Hosts.DetectsSilence = true;
        (HubServer first, HubServer second) = (await Servers.StartServerAsync(), await Servers.StartServerAsync());
        TestClient client = await second.ConnectAsync();
        Servers.Hosts.CutOff(second.Services.GetRequiredService<Cluster>());
        Task call = first.Hub.Clients.Client(client.Id).InvokeAsync<int>("Wait", CancellationToken.None);
        Task change = first.Hub.Groups.AddToGroupAsync(client.Id, "chess");
        await Assert.ThatAsync(() => call.WaitAsync(Patience.Limit), Throws.InstanceOf<IOException>());
        await change.WaitAsync(Patience.Limit);
    }

    [Test]
    public async Task Hubs_continue_after_malformed_messages()
    {
        (HubServer first, HubServer second) = (await Servers.StartServerAsync(), await Servers.StartServerAsync());
        TestClient client = await second.ConnectAsync();
        const int Seed = 1;
        var random = new Random(Seed);
        for (int length = 0; length < 200; length++)
        {
            byte[] bytes = new byte[length];
            random.NextBytes(bytes);
            await MessengerOf(first).PublishAsync(Topics.All, bytes);
        }

        await MessengerOf(first).PublishAsync<byte[]>(Topics.All, [0x93, 0, 0xdd, 0xff, 0xff, 0xff, 0xff]);
        await first.Hub.Clients.All.SendAsync("Say", "still here");
        Assert.That(await client.NextAsync(), Is.EqualTo("still here"), $"seed {Seed}");
    }

    [Test]
    public async Task A_hub_logs_missed_messages_and_continues()
    {
        HubServer first = await Servers.StartServerAsync();
        HubServer second = await Servers.StartServerAsync(signalR => signalR.Services.Configure<MessengerOptions>(options => options.SubscriberDepth = 1));
        TestClient client = await second.ConnectAsync();
        await Eventually.Async(async () =>
        {
            await Task.WhenAll(Enumerable.Range(0, 100).Select(_ => first.Hub.Clients.All.SendAsync("Ignored")));
            return Servers.Hosts.Log.Entries.Any(entry => entry.Id == 140 && entry.Text.Contains("of server 0 for clients of ChatHub", StringComparison.Ordinal));
        });

        // The queue takes nothing until the hub has read it.
        Task<string> next = client.NextAsync();
        await Eventually.Async(async () =>
        {
            await first.Hub.Clients.All.SendAsync("Say", "still here");
            return next.IsCompleted;
        });
        Assert.That(await next, Is.EqualTo("still here"));
    }

    [Test]
    public async Task A_client_whose_hub_protocol_the_sender_lacks_stays_connected()
    {
        HubServer old = await Servers.StartServerAsync();
        HubServer server = await Servers.StartServerAsync(signalR => signalR.AddMessagePackProtocol());
        TestClient client = await server.ConnectAsync(usesMessagePack: true);
        TestClient plain = await server.ConnectAsync();
        await old.Hub.Clients.All.SendAsync("Say", "old");
        Assert.That(await plain.NextAsync(), Is.EqualTo("old"));
        await server.Hub.Clients.All.SendAsync("Say", "new");
        Assert.That(await client.NextAsync(), Is.EqualTo("new"));
    }

    private static Messenger MessengerOf(HubServer server) => server.Services.GetRequiredService<Messenger>();
}
