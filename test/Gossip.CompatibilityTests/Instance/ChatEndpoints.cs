using Gossip.SignalR;
using Microsoft.AspNetCore.SignalR;

namespace Gossip.CompatibilityTests.Instance;

/// <summary>Offers a hub, each way to reach its clients, and presence over HTTP.</summary>
internal static class ChatEndpoints
{
    public static void MapChat(this IEndpointRouteBuilder app)
    {
        app.MapHub<Chat>("/chat");
        app.MapPost("/send/all", (IHubContext<Chat> hub, string text) => hub.Clients.All.SendAsync("Hear", text));
        app.MapPost("/send/except", (IHubContext<Chat> hub, string to, string text) => hub.Clients.AllExcept(to).SendAsync("Hear", text));
        app.MapPost("/send/client", (IHubContext<Chat> hub, string to, string text) => hub.Clients.Client(to).SendAsync("Hear", text));
        app.MapPost("/send/user", (IHubContext<Chat> hub, string to, string text) => hub.Clients.User(to).SendAsync("Hear", text));
        app.MapPost("/send/group", (IHubContext<Chat> hub, string to, string text) => hub.Clients.Group(to).SendAsync("Hear", text));
        app.MapPost("/groups/{group}/add", (IHubContext<Chat> hub, string group, string client) => hub.Groups.AddToGroupAsync(client, group));
        app.MapPost("/groups/{group}/remove", (IHubContext<Chat> hub, string group, string client) => hub.Groups.RemoveFromGroupAsync(client, group));
        app.MapPost("/double", (IHubContext<Chat> hub, string client, int number, CancellationToken aborted) =>
            hub.Clients.Client(client).InvokeAsync<int>("Double", number, aborted));
        app.MapGet("/online", (IPresence presence) => presence.Users.Select(user => $"{user.Name} on {string.Join(", ", user.Servers)}"));
    }
}

/// <summary>A hub whose clients mostly listen.</summary>
internal sealed class Chat : Hub
{
    /// <summary>A client calls this to learn that the server has finished connecting it.</summary>
    public string Identify() => Context.ConnectionId;
}

/// <summary>Takes the name of a user from the address of the hub.</summary>
internal sealed class UserFromQuery : IUserIdProvider
{
    public string? GetUserId(HubConnectionContext connection) => connection.GetHttpContext()?.Request.Query["user"];
}
