using System.Threading.Channels;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.SignalR.Tests;

/// <summary>A client that remembers what it was told.</summary>
internal sealed class TestClient : IAsyncDisposable
{
    /// <summary>Far more than anything here takes.</summary>
    public static readonly TimeSpan Enough = Patience.Limit;

    private readonly Channel<string> _said = Channel.CreateUnbounded<string>();
    private readonly TaskCompletionSource _closed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    private TestClient(HubConnection connection)
    {
        Connection = connection;
        connection.On<string>("Say", text => _said.Writer.TryWrite(text));
        connection.Closed += _ =>
        {
            _closed.TrySetResult();
            return Task.CompletedTask;
        };
    }

    public HubConnection Connection { get; }

    public string Id => Connection.ConnectionId!;

    public static async Task<TestClient> ConnectAsync(Uri address, bool usesMessagePack)
    {
        IHubConnectionBuilder builder = new HubConnectionBuilder().WithUrl(address, HttpTransportType.WebSockets);
        var client = new TestClient((usesMessagePack ? builder.AddMessagePackProtocol() : builder).Build());
        await client.Connection.StartAsync().WaitAsync(Enough);
        await client.Connection.InvokeAsync("Ready").WaitAsync(Enough);
        return client;
    }

    /// <summary>Waits until the connection has ended.</summary>
    public Task ClosedAsync() => _closed.Task.WaitAsync(Enough);

    /// <summary>The next text.</summary>
    public async Task<string> NextAsync()
    {
        using var deadline = new CancellationTokenSource(Enough);
        return await _said.Reader.ReadAsync(deadline.Token);
    }

    /// <summary>The texts before this one.</summary>
    public async Task<List<string>> UntilAsync(string end)
    {
        var texts = new List<string>();
        for (string text = await NextAsync(); text != end; text = await NextAsync())
        {
            texts.Add(text);
        }

        return texts;
    }

    public ValueTask DisposeAsync() => Connection.DisposeAsync();
}
