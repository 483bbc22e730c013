using System.Net;
using Gossip.Messaging;
using Gossip.Simulation.Network;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Caching.Tests;

/// <summary>Instances of a service: hosts that form a cluster on a network in memory.</summary>
internal sealed class GossipHosts : IAsyncDisposable
{
    private readonly List<(IHost Host, InMemoryTransport Transport)> _hosts = [];

    public InMemoryNetwork Network { get; } = new();

    /// <summary>Whether members get the latest messages again after their connection broke. Otherwise they miss them.</summary>
    public bool KeepsMessages { get; init; } = true;

    public IHost this[int index] => _hosts[index].Host;

    /// <summary>Starts an instance, and waits until it is linked with the others.</summary>
    public async Task<IHost> StartAsync(Action<IServiceCollection> configure)
    {
        IHost host = Build(configure);
        await host.StartAsync();
        await WaitForLinksAsync();
        return host;
    }

    /// <summary>Creates an instance that is not started.</summary>
    public IHost Build(Action<IServiceCollection> configure)
    {
        InMemoryTransport transport = Network.CreateTransport(new IPEndPoint(new IPAddress([10, 0, 0, (byte)(_hosts.Count + 1)]), GossipOptions.DefaultPort));
        string name = $"instance-{_hosts.Count + 1}";
        HostApplicationBuilder builder = Host.CreateEmptyApplicationBuilder(new HostApplicationBuilderSettings());
        builder.Services
            .AddGossip(options =>
            {
                options.NodeName = name;
                options.Seeds = ["10.0.0.1"];
                options.Transport = transport;
                _ = KeepsMessages ? options.Patient() : options.Watchful();
            })
            .AddMessaging(options => options.StartTimeout = options.FlushTimeout = Patience.Limit)
            .AddMessaging(options => options.MaximumLogBytes = KeepsMessages ? options.MaximumLogBytes : 0);
        configure(builder.Services);
        IHost host = builder.Build();
        _hosts.Add((host, transport));
        return host;
    }

    public Task WaitForLinksAsync() => Eventually.Async(() => _hosts.TrueForAll(
        instance => instance.Host.Services.GetRequiredService<IMessengerAccessor>().Current is not { } messenger || messenger.LinkCount == _hosts.Count - 1));

    /// <summary>Waits until the instances have given up on one that was cut off.</summary>
    public Task WaitForFailureAsync() =>
        Eventually.Async(() => _hosts.TrueForAll(instance => instance.Host.Services.GetRequiredService<Messenger>().LinkCount < _hosts.Count - 1));

    /// <summary>Makes an instance miss a notice: its connection breaks, and the message is not kept for it.</summary>
    public async Task MissAsync(IHost reader, IHost publisher, string topic)
    {
        Assert.That(KeepsMessages, Is.False);
        using (CutOff(reader))
        {
            await WaitForFailureAsync();
            await publisher.Services.GetRequiredService<Messenger>().PublishAsync(topic, "missed");
        }

        await WaitForLinksAsync();
    }

    public Partition CutOff(IHost host) => Network.Divide([_hosts.Single(instance => instance.Host == host).Transport]);

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        foreach ((IHost host, _) in Enumerable.Reverse(_hosts))
        {
            await host.StopAsync().WaitAsync(Patience.Limit);
            await ((IAsyncDisposable)host).DisposeAsync();
        }
    }
}
