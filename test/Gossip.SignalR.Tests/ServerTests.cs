using System.Net.WebSockets;
using Gossip.Messaging;
using Gossip.SignalR.Clients;
using Gossip.SignalR.Servers;
using Microsoft.AspNetCore.Http.Connections;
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
    public async Task Messages_calls_and_group_changes_survive_a_broken_link()
    {
        (HubServer first, HubServer second) = (await Servers.StartServerAsync(), await Servers.StartServerAsync());
        TestClient client = await second.ConnectAsync();
        client.Connection.On("Ask", () => 42);
        await MessengerOf(second).FlushAsync();
        Servers.Hosts.CutOff(MessengerOf(second).Cluster);
        HostFixture.BreakLink(MessengerOf(first).Cluster, MessengerOf(second).Cluster);
        await Eventually.Async(() => MessengerOf(first).LinkCount == 0);

        await first.Hub.Clients.All.SendAsync("Say", "meanwhile");
        Task<int> call = first.Hub.Clients.Client(client.Id).InvokeAsync<int>("Ask", CancellationToken.None);
        Task change = first.Hub.Groups.AddToGroupAsync(client.Id, "chess");
        Servers.Hosts.Network.Heal();

        Assert.That(await call.WaitAsync(Patience.Limit), Is.EqualTo(42));
        await change.WaitAsync(Patience.Limit);
        await first.Hub.Clients.Group("chess").SendAsync("Say", "check");
        Assert.That(await client.UntilAsync("check"), Is.EqualTo(["meanwhile"]));
    }

    [TestCase("killed")]
    [TestCase("cut off", Category = "Exhaustive")] // it is expected back for 30 seconds
    [Category("Medium")]
    public async Task Calls_and_group_changes_end_when_the_server_of_the_client_is_lost(string how)
    {
        Servers.Hosts.DetectsSilence = true;
        (HubServer first, HubServer second) = (await Servers.StartServerAsync(), await Servers.StartServerAsync());
        TestClient client = await second.ConnectAsync();
        var called = new TaskCompletionSource();
        client.Connection.On("Wait", () =>
        {
            called.SetResult();
            return new TaskCompletionSource<int>().Task;
        });
        Task call = first.Hub.Clients.Client(client.Id).InvokeAsync<int>("Wait", CancellationToken.None);
        await called.Task.WaitAsync(Patience.Limit);
        Action<Cluster> lose = how == "killed" ? Servers.Hosts.Kill : Servers.Hosts.CutOff;
        lose(MessengerOf(second).Cluster);
        Task change = first.Hub.Groups.AddToGroupAsync(client.Id, "chess");
        await Assert.ThatAsync(() => call.WaitAsync(Patience.Limit), Throws.TypeOf<HubException>());
        await change.WaitAsync(Patience.Limit);
    }

    [Test]
    [Category("Medium")]
    public async Task The_crash_of_a_server_is_logged_once_as_a_possible_loss()
    {
        Servers.Hosts.DetectsSilence = true;
        (HubServer first, HubServer second, HubServer third) = (await Servers.StartServerAsync(), await Servers.StartServerAsync(), await Servers.StartServerAsync());
        TestClient client = await first.ConnectAsync("ada");
        await client.Connection.InvokeAsync("Join", "chess");
        await third.ConnectAsync("bob");
        await Servers.StartServerAsync();

        Servers.Hosts.Kill(MessengerOf(second).Cluster);

        await Eventually.Async(() => Warnings() >= 2);
        await third.Hub.Clients.All.SendAsync("Say", "check");
        Assert.That(await client.UntilAsync("check"), Is.Empty);
        Assert.That(Warnings(), Is.EqualTo(2), "one of each survivor that has clients");
        Assert.That(Servers.Hosts.Log.Entries.Select(entry => entry.Text), Has.None.Contains("could not be handled"));

        int Warnings() => Servers.Hosts.Log.Entries.Count(entry => entry.Text.Contains("server 1 for clients of ChatHub may have been missed", StringComparison.Ordinal));
    }

    [Test]
    public void Every_virtual_member_of_HubLifetimeManager_is_overridden() => Assert.That(
        typeof(GossipHubLifetimeManager<ChatHub>).GetMethods().Where(method => method.IsVirtual && method.DeclaringType == typeof(HubLifetimeManager<ChatHub>)),
        Is.Empty);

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

    [Test]
    public async Task Applications_in_one_cluster_share_no_clients_and_no_users()
    {
        HubServer admin = await Servers.StartServerAsync(application: "admin");
        HubServer blog = await Servers.StartServerAsync(application: "blog");
        HubServer otherBlog = await Servers.StartServerAsync(application: "Blog");
        (TestClient boss, TestClient reader) = (await admin.ConnectAsync("ada"), await blog.ConnectAsync("ada"));
        Assert.That(MessengerOf(otherBlog).LinkCount, Is.EqualTo(2));

        IHubContext<ChatHub> hub = otherBlog.Hub;
        await hub.Groups.RemoveFromGroupAsync(boss.Id, "everybody");
        foreach (IClientProxy target in new[] { hub.Clients.All, hub.Clients.User("ada"), hub.Clients.Group("everybody"), hub.Clients.Clients(boss.Id, reader.Id) })
        {
            await target.SendAsync("Say", "blog");
        }

        await hub.Clients.All.SendAsync("Say", "end");
        await Assert.ThatAsync(() => hub.Clients.Client(boss.Id).InvokeAsync<int>("Ask", CancellationToken.None), Throws.TypeOf<IOException>());
        foreach (HubServer server in new[] { admin, blog, otherBlog })
        {
            await MessengerOf(server).FlushAsync();
        }

        await admin.Hub.Clients.Group("everybody").SendAsync("Say", "admin");
        Assert.That(await reader.UntilAsync("end"), Is.EqualTo(["blog", "blog", "blog", "blog"]));
        Assert.That(await boss.NextAsync(), Is.EqualTo("admin"));
        Assert.That(MessengerOf(admin).GetStatistics().Received, Is.Zero);
        await Eventually.Async(() => otherBlog.Presence.IsOnline("ada"));
        Assert.That(
            new[] { admin, blog, otherBlog }.Select(server => $"{server.Presence.Users.Single()}"),
            Is.EqualTo(["ada on server 0", "ada on server 1", "ada on server 1"]));
    }

    [TestCase(false)]
    [TestCase(true, Category = "Exhaustive")] // the framework gives a client five seconds to return
    public async Task Stateful_reconnect_covers_the_messages_of_other_servers(bool breaks)
    {
        (HubServer first, HubServer second) = (await Servers.StartServerAsync(), await Servers.StartServerAsync());
        ClientWebSocket? socket = null;
        await using HubConnection client = new HubConnectionBuilder()
            .WithUrl(second.Address(), HttpTransportType.WebSockets, options => options.WebSocketFactory = async (context, cancellationToken) =>
            {
                socket = new ClientWebSocket();
                await socket.ConnectAsync(context.Uri, cancellationToken);
                return socket;
            })
            .WithStatefulReconnect()
            .Build();
        var said = new EventLog<int>();
        client.On<int>("Count", said.Add);
        await client.StartAsync();
        await client.InvokeAsync("Ready");
        for (int number = 0; number < 100; number++)
        {
            await first.Hub.Clients.All.SendAsync("Count", number);
            if (breaks && number == 50)
            {
                socket!.Abort();
            }
        }

        await said.WaitForAsync(number => number == 99, Patience.Limit, "the last message arrives");
        Assert.That(said.ToList(), Is.EqualTo(Enumerable.Range(0, 100)));
    }

    [Test]
    [Category("Long")]
    [NonParallelizable]
    public async Task A_message_above_the_limit_disconnects_its_clients_on_any_server()
    {
        static void OnlyMessagePack(ISignalRServerBuilder signalR) =>
            signalR.AddMessagePackProtocol().Services.PostConfigure<HubOptions>(options => options.SupportedProtocols = ["messagepack"]);

        (HubServer first, HubServer second) = (await Servers.StartServerAsync(OnlyMessagePack), await Servers.StartServerAsync(OnlyMessagePack));
        TestClient[] clients = [await first.ConnectAsync(usesMessagePack: true), await second.ConnectAsync(usesMessagePack: true)];
        await first.Hub.Clients.All.SendAsync("File", new byte[HubClient.MaximumMessageLength]);
        await Task.WhenAll(clients.Select(client => client.ClosedAsync()));
        Assert.That(
            Servers.Hosts.Log.Entries.Where(entry => entry.Id == 149).Select(entry => entry.Text), Has.Exactly(2).Contains("Send it in parts"));
    }

    private static Messenger MessengerOf(HubServer server) => server.Services.GetRequiredService<Messenger>();
}
