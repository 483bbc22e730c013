using System.Diagnostics;
using System.Net;
using System.Threading.Channels;
using Gossip.Benchmarks;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http.Connections;
using Microsoft.AspNetCore.SignalR;
using Microsoft.AspNetCore.SignalR.Client;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.SignalRBench;

/// <summary>Three servers that one system connects, and their clients. The first server sends.</summary>
internal sealed class Backplane : IAsyncDisposable
{
    private const int Servers = 3;
    private const int ClientsOfEach = 100;
    private const int Batch = 100;

    private readonly List<WebApplication> _servers = [];
    private readonly List<(HubConnection Connection, ChannelReader<int> Received)> _clients = [];
    private Server? _redis;

    private IHubClients Hub => _servers[0].Services.GetRequiredService<IHubContext<BenchHub>>().Clients;

    /// <param name="system">"gossip" or "redis".</param>
    public async Task StartAsync(string system)
    {
        _redis = await Server.StartAsync(system);
        while (_servers.Count < Servers)
        {
            await StartServerAsync();
        }

        while (_clients.Count < Servers * ClientsOfEach)
        {
            await ConnectAsync(_servers[_clients.Count / ClientsOfEach]);
        }
    }

    /// <summary>How long a message takes to a client of the second server, in microseconds.</summary>
    public async Task<object> LatencyAsync(double seconds)
    {
        List<double> times = [];
        for (long began = Stopwatch.GetTimestamp(); Stopwatch.GetElapsedTime(began).TotalSeconds < seconds;)
        {
            (HubConnection connection, ChannelReader<int> received) = _clients[ClientsOfEach + (times.Count % ClientsOfEach)];
            long sent = Stopwatch.GetTimestamp();
            await Hub.Client(connection.ConnectionId!).SendAsync("Number", 0);
            await ReceiveAsync(received, count: 1);
            times.Add(Stopwatch.GetElapsedTime(sent).TotalMicroseconds);
        }

        times.Sort();
        return new { median_us = times[times.Count / 2], p99_us = times[times.Count * 99 / 100] };
    }

    /// <summary>How many messages a second reach all clients.</summary>
    public async Task<object> RateAsync(double seconds)
    {
        (long began, int count) = (Stopwatch.GetTimestamp(), 0);
        for (; Stopwatch.GetElapsedTime(began).TotalSeconds < seconds; count += Batch)
        {
            for (int number = 0; number < Batch; number++)
            {
                await Hub.All.SendAsync("Number", number);
            }

            await Task.WhenAll(_clients.Select(client => ReceiveAsync(client.Received, Batch)));
        }

        return new { messages_per_second = count / Stopwatch.GetElapsedTime(began).TotalSeconds };
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_clients.Select(client => client.Connection.DisposeAsync().AsTask()));
        await Task.WhenAll(_servers.Select(server => server.DisposeAsync().AsTask()));
        await (_redis?.DisposeAsync() ?? default);
    }

    private static async Task ReceiveAsync(ChannelReader<int> received, int count)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        for (int number = 0; number < count; number++)
        {
            if (await received.ReadAsync(deadline.Token) != number)
            {
                throw new InvalidOperationException($"A client has missed message {number}.");
            }
        }
    }

    private async Task StartServerAsync()
    {
        WebApplicationBuilder builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions());
        builder.WebHost.UseKestrelCore().ConfigureKestrel(options => options.Listen(IPAddress.Loopback, 0));
        ISignalRServerBuilder signalR = builder.Services.AddRoutingCore().AddSignalR();
        if (_redis is null)
        {
            (string name, string[] seeds) = ($"server-{_servers.Count}", [.. _servers.Select(server => $"{server.Services.GetRequiredService<Cluster>().LocalMember.EndPoint}")]);
            builder.Services.AddGossip(options => (options.NodeName, options.BindEndPoints, options.Seeds) = (name, [new IPEndPoint(IPAddress.Loopback, 0)], seeds)).AddMessaging();
            signalR.AddGossip();
        }
        else
        {
            signalR.AddStackExchangeRedis(_redis.Address);
        }

        WebApplication application = builder.Build();
        _servers.Add(application);
        application.UseRouting();
        application.MapHub<BenchHub>("/hub");
        await application.StartAsync();
    }

    private async Task ConnectAsync(WebApplication server)
    {
        HubConnection connection = new HubConnectionBuilder().WithUrl($"{server.Urls.First()}/hub", HttpTransportType.WebSockets).Build();
        var received = Channel.CreateUnbounded<int>();
        connection.On<int>("Number", number => _ = received.Writer.TryWrite(number));
        _clients.Add((connection, received.Reader));
        await connection.StartAsync();
        await connection.InvokeAsync(nameof(BenchHub.Ready));
    }
}

internal sealed class BenchHub : Hub
{
    /// <summary>Answers once the backplane knows the client.</summary>
    public string Ready() => Context.ConnectionId;
}
