using Gossip.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.ServiceDiscovery.Tests;

/// <summary>Names resolve from the node's start, wherever service discovery stands among the hosted services.</summary>
public sealed class EarlyResolutionTests
{
    private readonly HostFixture _hosts = new();

    [TearDown]
    public async Task TearDown() => await _hosts.DisposeAsync();

    [Test]
    public async Task A_service_that_starts_before_discovery_resolves_a_member([Values] bool callsInStarting)
    {
        IHost server = await StartServerAsync();
        IHost caller = null!;
        Func<Task> call = () => ResolveAsync(caller, server);
        caller = _hosts.Build(services =>
        {
            services.AddGossip(_hosts.Quick("caller")).Configure(options => options.Seeds = [$"{server.Cluster().LocalMember.EndPoint}"]);
            services.AddHostedService(_ => callsInStarting ? new Service(call, start: null) : new Service(starting: null, call));
            services.AddGossipServiceDiscovery();
        });

        await Assert.ThatAsync(() => caller.StartAsync(), Throws.Nothing);
    }

    [Test]
    public async Task Discovery_that_is_added_first_does_not_start_the_node_earlier()
    {
        bool? hasNodeStarted = null;

        await _hosts.StartAsync(services =>
        {
            services.AddGossipServiceDiscovery();
            services.AddHostedService(provider => new Service(
                starting: () => Task.FromResult(hasNodeStarted = provider.GetRequiredService<IClusterView>().IsRunning), start: null));
            services.AddGossip(_hosts.Quick("caller"));
        });

        Assert.That(hasNodeStarted, Is.False);
    }

    [Test]
    public async Task Discovery_also_follows_a_node_that_the_application_provides()
    {
        IHost server = await StartServerAsync();

        IHost caller = await _hosts.StartAsync(services =>
            services.AddSingleton(server.Services.GetRequiredService<IClusterAccessor>()).AddGossipServiceDiscovery());

        await ResolveAsync(caller, server);
    }

    private static Task ResolveAsync(IHost caller, IHost server) =>
        Resolved.ToAsync(caller, "http://orders", $"http://{server.Cluster().LocalMember.EndPoint.Address}:8080");

    private Task<IHost> StartServerAsync() =>
        _hosts.StartAsync(services => services.AddGossip(_hosts.Quick("server")).PublishService("orders", 8080));

    private sealed class Service(Func<Task>? starting, Func<Task>? start) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => starting?.Invoke() ?? Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => start?.Invoke() ?? Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
