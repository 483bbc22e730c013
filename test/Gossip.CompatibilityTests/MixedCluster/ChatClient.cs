using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR.Client;

namespace Gossip.CompatibilityTests.MixedCluster;

/// <summary>A SignalR client of one instance.</summary>
internal sealed class ChatClient(HubConnection connection) : IAsyncDisposable
{
    private readonly EventLog<string> _heard = new();

    /// <summary>The id of its connection.</summary>
    public string Id { get; private set; } = "";

    public static async Task<ChatClient> ConnectAsync(RunningInstance server, string user)
    {
        HubConnection connection = new HubConnectionBuilder().WithUrl(new Uri(server.Url, $"/chat?user={user}"), options =>
        {
            options.Transports = HttpTransportType.WebSockets;
            options.SkipNegotiation = true;
            options.WebSocketConfiguration = socket => socket.Proxy = null;
        }).Build();
        connection.HandshakeTimeout = connection.ServerTimeout = Patience.Limit;
        var client = new ChatClient(connection);
        connection.On<string>("Hear", client._heard.Add);
        connection.On("Double", (int number) => 2 * number);
        await connection.StartAsync();
        client.Id = await connection.InvokeAsync<string>("Identify");
        return client;
    }

    /// <summary>Waits for a text, and returns all that the client has heard.</summary>
    public async Task<IReadOnlyList<string>> HeardUntilAsync(string last)
    {
        await _heard.WaitForAsync(text => text == last, Patience.Limit, $"the client hears '{last}'");
        return _heard.ToList();
    }

    /// <inheritdoc />
    public ValueTask DisposeAsync() => connection.DisposeAsync();
}
