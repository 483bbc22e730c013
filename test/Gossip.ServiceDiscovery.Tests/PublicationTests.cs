using Gossip.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.ServiceDiscovery.Tests;

/// <summary>What a host publishes, and what keeps it from starting.</summary>
[Parallelizable(ParallelScope.All)]
public sealed class PublicationTests
{
    private readonly HostFixture _hosts = new();

    [TearDown]
    public async Task TearDown() => await _hosts.DisposeAsync();

    [Test]
    public void A_host_that_is_stopped_during_its_start_throws_no_exception()
    {
        IHost host = _hosts.Build(services =>
        {
            services.AddSingleton<IHostedService, Impatient>();
            services.AddGossip(_hosts.Quick("a")).PublishService("orders", 8080);
        });

        Assert.That(async () => await host.StartAsync(), Throws.Nothing);
    }

    [Test]
    public async Task Services_are_published_after_the_start_and_keep_the_metadata()
    {
        var witness = new Witness();
        IHost host = await _hosts.StartAsync(services =>
        {
            services.AddGossip(_hosts.Quick("a")).Configure(options => options.Metadata = "mine"u8.ToArray())
                .PublishService("late", _ => witness.Port, "http");
            services.AddSingleton<IHostedService>(witness);
        });

        ReadOnlyMemory<byte> metadata = host.Cluster().LocalMember.Metadata;
        Assert.That(ServiceRecord.Read(metadata.Span), Is.EqualTo((PublishedEndpoint[])[new("late", 1234)]));
        Assert.That(ServiceRecord.ApplicationPart(metadata.Span).ToArray(), Is.EqualTo("mine"u8.ToArray()));
    }

    [Test]
    public void Services_that_do_not_fit_beside_the_tags_stop_the_host_from_starting()
    {
        IHost host = _hosts.Build(services => services.AddGossip(_hosts.Quick("a"))
            .Configure(options => options.Tags = new Dictionary<string, string> { ["role"] = new string('x', 490) })
            .PublishService("orders", 8080));

        Assert.That(
            () => host.StartAsync(),
            Throws.TypeOf<OptionsValidationException>().With.Message.Contains("The services cannot be published")
                .And.Message.Contains("Tags is 500 bytes"));
    }

    [Test]
    public async Task Services_that_no_longer_fit_beside_the_metadata_are_logged()
    {
        IHost host = await _hosts.StartAsync(services => services.AddGossip(_hosts.Quick("a")).PublishService("orders", 8080));

        await host.Cluster().UpdateMetadataAsync(new byte[ServiceRecord.MaximumLength]);

        await Eventually.Async(() => _hosts.Log.Entries.Any(entry => entry.Id == 122));
    }

    [Test]
    public void Services_that_do_not_fit_stop_the_host_from_starting()
    {
        IHost host = _hosts.Build(services =>
        {
            GossipBuilder builder = services.AddGossip(_hosts.Quick("a"));
            for (int i = 0; i < 30; i++)
            {
                builder.PublishService($"a-service-with-the-number-{i}", _ => 1, "http");
            }
        });

        Assert.That(
            () => host.StartAsync(), Throws.TypeOf<OptionsValidationException>().With.Message.Contains("The services cannot be published"));
    }

    [Test]
    public async Task Services_are_published_from_configuration()
    {
        IHost host = _hosts.Build(services => services.AddGossip(_hosts.Quick("a")).PublishServices(
            Configuration(("orders", "http:8080, admin/http:9000"), ("Billing", "https:8443")).GetSection("Services")));
        await host.StartAsync();

        Assert.That(
            ServiceRecord.Read(host.Cluster().LocalMember.Metadata.Span).Select(endpoint => $"{endpoint}"),
            Is.EquivalentTo((string[])["orders=http:8080", "orders=admin/http:9000", "billing=https:8443"]));
    }

    [Test]
    public async Task A_section_without_services_is_logged()
    {
        await _hosts.StartAsync(services => services.AddGossip(_hosts.Quick("a"))
            .PublishServices(Configuration(("orders", "http:8080")).GetSection("Servics")));

        Assert.That(_hosts.Log.Entries.Where(entry => entry.Id == 123).Select(entry => entry.Text), Has.One.Contains("'Servics'"));
    }

    [Test]
    public void A_malformed_service_in_the_configuration_stops_the_host_from_starting()
    {
        IHost host = _hosts.Build(services => services.AddGossip(_hosts.Quick("a"))
            .PublishServices(Configuration(("orders", "http:8080,http")).GetSection("Services")));

        Assert.That(
            () => host.StartAsync(),
            Throws.TypeOf<OptionsValidationException>().With.Message.Contains("Services:orders is 'http:8080,http'"));
    }

    [Test]
    public async Task Configuration_added_after_the_services_is_used_too()
    {
        IConfiguration configuration = Configuration(("orders", "http:8080"));
        IHost host = _hosts.Build(services => services.AddGossip(_hosts.Quick("a")).PublishServices(configuration.GetSection("Services")));
        configuration["Services:orders"] = "http:9999";
        await host.StartAsync();

        Assert.That(ServiceRecord.Read(host.Cluster().LocalMember.Metadata.Span).Single().Port, Is.EqualTo(9999));
    }

    [Test]
    public void Service_discovery_without_a_cluster_says_what_is_missing()
    {
        IHost host = _hosts.Build(services => services.AddGossipServiceDiscovery());

        Assert.That(() => host.StartAsync(), Throws.InvalidOperationException.With.Message.EndsWith("Also call AddGossip()."));
    }

    private static IConfiguration Configuration(params (string Service, string Endpoints)[] services) => new ConfigurationBuilder()
        .AddInMemoryCollection(services.Select(service => KeyValuePair.Create($"Services:{service.Service}", (string?)service.Endpoints)))
        .Build();

    /// <summary>Tells the host to stop as soon as it has started.</summary>
    private sealed class Impatient(IHostApplicationLifetime lifetime) : IHostedLifecycleService
    {
        public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StartedAsync(CancellationToken cancellationToken)
        {
            lifetime.StopApplication();
            return Task.CompletedTask;
        }

        public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

        public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    /// <summary>A server that has its port once it has started.</summary>
    private sealed class Witness : IHostedService
    {
        public int Port { get; private set; }

        public Task StartAsync(CancellationToken cancellationToken)
        {
            Port = 1234;
            return Task.CompletedTask;
        }

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }
}
