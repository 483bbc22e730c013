using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.SignalR.Tests;

/// <summary>A web application with some hubs, on a port of this machine.</summary>
internal sealed class HubServer : IAsyncDisposable
{
    private readonly WebApplication _application;
    private readonly List<TestClient> _clients = [];

    private HubServer(WebApplication application) => _application = application;

    /// <summary>What another part of the application sends through.</summary>
    public IHubContext<ChatHub> Hub => _application.Services.GetRequiredService<IHubContext<ChatHub>>();

    /// <inheritdoc cref="Hub" />
    public IHubContext<OtherHub> OtherHub => _application.Services.GetRequiredService<IHubContext<OtherHub>>();

    public IServiceProvider Services => _application.Services;

    public IPresence Presence => Services.GetRequiredService<IPresence>();

    /// <summary>Starts a server. A test maps further endpoints by adding an <c>Action&lt;WebApplication&gt;</c> to the services.</summary>
    public static async Task<HubServer> StartAsync(Action<ISignalRServerBuilder> connect, params ILoggerProvider[] logs)
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(options => options.Listen(IPAddress.Loopback, 0));
        builder.Services.AddRoutingCore();
        foreach (ILoggerProvider log in logs)
        {
            builder.Logging.AddProvider(log);
        }

        builder.Services.AddSingleton<IUserIdProvider, UserFromAddress>();
        connect(builder.Services.AddSignalR(options =>
        {
            options.EnableDetailedErrors = true;
            options.MaximumReceiveMessageSize = null;
        }));
        WebApplication application = builder.Build();
        application.UseRouting();
        application.MapHub<ChatHub>("/chat", options => options.AllowStatefulReconnects = true);
        application.MapHub<OtherHub>("/other");
        application.MapHub<WatchfulHub>("/watchful");
        application.Services.GetService<Action<WebApplication>>()?.Invoke(application);
        await application.StartAsync();
        return new HubServer(application);
    }

    /// <summary>Connects a client to this server.</summary>
    public async Task<TestClient> ConnectAsync(string? user = null, bool usesMessagePack = false, string hub = "chat")
    {
        TestClient client = await TestClient.ConnectAsync(Address(user, hub), usesMessagePack);
        _clients.Add(client);
        return client;
    }

    /// <summary>Where a user finds a hub.</summary>
    public Uri Address(string? user = null, string hub = "chat") => new($"{_application.Urls.First()}/{hub}?user={user}");

    public async ValueTask DisposeAsync()
    {
        foreach (TestClient client in _clients)
        {
            await client.DisposeAsync();
        }

        await _application.DisposeAsync();
    }

    private sealed class UserFromAddress : IUserIdProvider
    {
        public string? GetUserId(HubConnectionContext connection) =>
            connection.GetHttpContext()?.Request.Query["user"].ToString() is { Length: > 0 } user ? user : null;
    }
}

/// <summary>Lets clients do what the tests do from outside.</summary>
internal sealed class ChatHub : ReadyHub
{
    public Task SayToAll(string text) => Clients.All.SendAsync("Say", text);

    public Task SayToOthers(string text) => Clients.Others.SendAsync("Say", text);

    public Task SayToOthersInGroup(string group, string text) => Clients.OthersInGroup(group).SendAsync("Say", text);

    public Task Join(string group) => Groups.AddToGroupAsync(Context.ConnectionId, group);

    public override Task OnConnectedAsync() => Groups.AddToGroupAsync(Context.ConnectionId, "everybody");
}

/// <summary>A hub beside the other.</summary>
internal sealed class OtherHub : ReadyHub;

/// <summary>Writes down whether presence knows its user when a client comes and goes.</summary>
internal sealed class WatchfulHub(IPresence presence, ConcurrentQueue<string> seen) : ReadyHub
{
    public override Task OnConnectedAsync() => LookAsync("connected");

    public override Task OnDisconnectedAsync(Exception? exception) => LookAsync("disconnected");

    private Task LookAsync(string moment)
    {
        seen.Enqueue($"{moment}: {presence.IsOnline(Context.UserIdentifier!)}, {presence.Users.Any(user => user.Name == Context.UserIdentifier)}");
        return Task.CompletedTask;
    }
}

/// <summary>A client is connected before the server has counted it among its clients. After a call it is.</summary>
internal abstract class ReadyHub : Hub
{
    public string Ready() => Context.ConnectionId;
}
