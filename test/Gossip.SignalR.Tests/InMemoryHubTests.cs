using Gossip.SignalR.Presence;
using Gossip.SignalR.Servers;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.SignalR.Tests;

/// <summary>Gossip.SignalR on a bus in memory.</summary>
internal sealed class InMemoryHubTests : HubTests
{
    private readonly InMemoryBuses _network = new();
    private readonly List<InMemoryBuses.Server> _buses = [];

    protected override Task<HubServer> StartServerAsync(int number) => StartServerAsync(number, signalR => signalR.AddMessagePackProtocol());

    private Task<HubServer> StartServerAsync(int number, Func<ISignalRServerBuilder, ISignalRServerBuilder> configure)
    {
        InMemoryBuses.Server bus = _network.Join($"server {number}");
        _buses.Add(bus);
        return HubServer.StartAsync(signalR =>
            configure(signalR).AddHubManager().Services.AddSingleton<IHubBusFactory>(bus).AddSingleton<ISharedUsers>(bus));
    }

    [Test]
    public async Task Only_servers_that_need_a_message_get_it()
    {
        TestClient[] clients = [await First.ConnectAsync("ada"), await Second.ConnectAsync("bob")];
        await clients[1].Connection.InvokeAsync("Join", "chess");
        _network.Delivered.Clear();
        await First.Hub.Clients.Group("chess").SendAsync("Say", "group");
        await First.Hub.Clients.User("bob").SendAsync("Say", "user");
        await First.Hub.Clients.Client(clients[1].Id).SendAsync("Say", "client");
        await First.Hub.Clients.All.SendAsync("Say", "all");
        await First.Hub.Clients.User("ada").SendAsync("Say", "local user");
        Assert.That(_network.Delivered.Select(delivery => delivery.Server), Is.EqualTo(Enumerable.Repeat("server 1", 4)));
        await AssertReceivedAsync(clients, ["all", "local user"], ["group", "user", "client", "all"]);
    }

    [Test]
    public async Task A_server_without_clients_subscribes_only_to_its_own_topic()
    {
        TestClient client = await Second.ConnectAsync("ada");
        await client.Connection.InvokeAsync("Join", "chess");
        await client.Connection.StopAsync();
        await Eventually.Async(() => _network.TopicsOf("server 1").All(topic => topic.Contains("/server/", StringComparison.Ordinal)));
    }

    [Test]
    public async Task Calls_and_group_changes_end_when_the_server_of_the_client_is_lost()
    {
        (TestClient client, Task<int> call) = await CallWithoutAnswerAsync(Second, CancellationToken.None);
        _buses[1].Vanish();
        Assert.That(async () => await call.WaitAsync(TestClient.Enough), Throws.InstanceOf<IOException>());
        await First.Hub.Groups.AddToGroupAsync(client.Id, "chess").WaitAsync(TestClient.Enough);
    }

    [Test]
    public async Task Hubs_continue_after_missed_and_malformed_messages()
    {
        TestClient client = await Second.ConnectAsync();
        IHubBus other = _network.Join("other").Open();
        string topic = _network.TopicsOf("server 1").Single(name => name.EndsWith("ChatHub/all/", StringComparison.Ordinal));
        _buses[1].Miss("server 0");
        var random = new Random(1);
        for (int length = 0; length < 200; length++)
        {
            byte[] bytes = new byte[length];
            random.NextBytes(bytes);
            await other.PublishAsync(topic, bytes, CancellationToken.None);
        }

        await other.PublishAsync(topic, [0x93, 0, 0xdd, 0xff, 0xff, 0xff, 0xff], CancellationToken.None);
        await First.Hub.Clients.All.SendAsync("Say", "still here");
        Assert.That(await client.NextAsync(), Is.EqualTo("still here"));
    }

    [Test]
    public async Task A_client_whose_hub_protocol_the_sender_lacks_stays_connected()
    {
        await using HubServer old = await StartServerAsync(3, signalR => signalR);
        TestClient client = await Second.ConnectAsync(usesMessagePack: true);
        TestClient plain = await Second.ConnectAsync();
        await old.Hub.Clients.All.SendAsync("Say", "old");
        Assert.That(await plain.NextAsync(), Is.EqualTo("old"));
        await First.Hub.Clients.All.SendAsync("Say", "new");
        Assert.That(await client.NextAsync(), Is.EqualTo("new"));
    }

    [Test]
    public async Task Users_are_online_while_they_are_connected_to_any_server()
    {
        IPresence presence = First.Services.GetRequiredService<IPresence>();
        TestClient[] clients =
            [await First.ConnectAsync("ada"), await Second.ConnectAsync("ada"), await Second.ConnectAsync("ada", hub: "other"), await Second.ConnectAsync()];
        await using IAsyncEnumerator<OnlineUser> watch = presence.WatchAsync().GetAsyncEnumerator();
        await WaitForAsync(watch, "ada on server 0, server 1");
        Assert.That((presence.IsOnline("ada"), presence.IsOnline("bob"), presence.Users.Single().Name), Is.EqualTo((true, false, "ada")));
        await clients[1].Connection.StopAsync();
        await clients[0].Connection.StopAsync();
        await WaitForAsync(watch, "ada on server 1");
        await clients[2].Connection.StopAsync();
        await WaitForAsync(watch, "ada is offline");
        Assert.That((presence.IsOnline("ada"), presence.Users), Is.EqualTo((false, Array.Empty<OnlineUser>())));
    }

    [Test]
    public async Task Users_go_offline_with_their_server()
    {
        await Second.ConnectAsync("ada");
        await using IAsyncEnumerator<OnlineUser> watch = First.Services.GetRequiredService<IPresence>().WatchAsync().GetAsyncEnumerator();
        await WaitForAsync(watch, "ada on server 1");
        _buses[1].Vanish();
        await WaitForAsync(watch, "ada is offline");
    }
}
