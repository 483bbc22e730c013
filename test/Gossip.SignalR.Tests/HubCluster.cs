using Gossip.Hosting;
using Gossip.Messaging;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.SignalR.Tests;

/// <summary>Servers and jobs that a test starts one by one, on a network in memory. They are called "server 0", "server 1", and so on.</summary>
internal sealed class HubCluster : IAsyncDisposable
{
    private readonly List<HubServer> _servers = [];
    private string[] _seeds = [];
    private int _count;

    public HostFixture Hosts { get; } = new();

    /// <summary>Lets no wait of a messenger end because the machine is slow.</summary>
    public static void Patient(MessengerOptions options) => (options.StartTimeout, options.FlushTimeout) = (Patience.Limit, Patience.Limit);

    /// <summary>Starts a web server.</summary>
    public async Task<HubServer> StartServerAsync(Action<ISignalRServerBuilder>? configure = null, string? application = null)
    {
        HubServer server = await HubServer.StartAsync(
            signalR =>
            {
                AddNode(signalR.Services, application);
                configure?.Invoke(signalR);
                signalR.AddGossip();
            },
            Hosts.Log);
        _servers.Add(server);
        UseAsSeed(server.Services);
        return server;
    }

    /// <summary>Builds a host with SignalR and without a web server.</summary>
    public IHost BuildJob(Action<IServiceCollection>? configure = null) => Hosts.Build(services =>
    {
        AddNode(services);
        services.AddSignalR().AddGossip();
        configure?.Invoke(services);
    });

    /// <summary>Adds the next node, with a messenger.</summary>
    public void AddNode(IServiceCollection services, string? application = null) =>
        services.AddGossip(Hosts.Quick($"server {_count++}"))
            .Configure(options => options.Seeds = _seeds)
            .ConfigureHosting(options => options.Application = application)
            .AddMessaging(Patient);

    /// <summary>Has later nodes join this one.</summary>
    public void UseAsSeed(IServiceProvider services) => _seeds = [services.GetRequiredService<Cluster>().LocalMember.EndPoint.ToString()];

    public async ValueTask DisposeAsync()
    {
        foreach (HubServer server in _servers)
        {
            await server.DisposeAsync();
        }

        await Hosts.DisposeAsync();
    }
}

/// <summary>Tests that start their own servers.</summary>
internal abstract class HubClusterTests
{
    protected HubCluster Servers { get; } = new();

    [TearDown]
    public async Task StopServersAsync() => await Servers.DisposeAsync();
}
