using System.Net;
using Gossip.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.ServiceDiscovery.Tests;

/// <summary>Names resolve to the live members that publish them.</summary>
[Parallelizable(ParallelScope.All)]
public sealed class ResolutionTests
{
    private readonly HostFixture _hosts = new();

    [TearDown]
    public async Task TearDown() => await _hosts.DisposeAsync();

    [Test]
    public async Task A_name_resolves_to_its_publishers_until_they_leave()
    {
        IHost client = await StartClientAsync();
        IHost first = await StartAsync(client, builder => builder.PublishService("orders", 8080));
        IHost second = await StartAsync(client, builder => builder.PublishService("Orders", 8080).PublishService("billing", 9090));
        (IPAddress one, IPAddress two) = (AddressOf(first), AddressOf(second));
        await Resolved.ToAsync(client, "http://orders", $"http://{one}:8080", $"http://{two}:8080");
        await Resolved.ToAsync(client, "http://BILLING", $"http://{two}:9090");

        await first.StopAsync();

        await Resolved.ToAsync(client, "http://orders", $"http://{two}:8080");
    }

    [Test]
    [Category("Medium")]
    public async Task Suspected_members_stay_resolvable_and_failed_ones_are_removed()
    {
        _hosts.DetectsSilence = true;
        IHost client = await StartClientAsync(options => options.ReportSuspicions = true);
        IHost server = await StartAsync(client, builder => builder.PublishService("orders", 8080));
        IPEndPoint there = server.Cluster().LocalMember.EndPoint;
        await Resolved.ToAsync(client, "http://orders", $"http://{there.Address}:8080");
        Task<NodeEvent> suspected = HostFixture.WaitForAsync(client.Cluster(), change => change is MemberSuspected or MemberFailed);
        Task<NodeEvent> failed = HostFixture.WaitForAsync(client.Cluster(), change => change is MemberFailed);

        _hosts.CutOff(server.Cluster());

        Assert.That(await suspected, Is.TypeOf<MemberSuspected>());
        Assert.That(await Resolved.NowAsync(client, "http://orders"), Is.EqualTo((string[])[$"http://{there.Address}:8080"]));
        await failed;
        await Resolved.ToAsync(client, "http://orders", "Unspecified/orders:80");
    }

    [Test]
    public async Task A_suspected_member_is_left_out_until_it_refutes()
    {
        // This client suspects quickly, and gives a suspect 100 s to refute.
        IHost client = await StartClientAsync(options =>
            (options.ProbeInterval, options.ProbeTimeout, options.SuspicionMultiplier) = (TimeSpan.FromSeconds(0.4), TimeSpan.FromSeconds(0.2), 255));
        IHost healthy = await StartAsync(client, builder => builder.PublishService("orders", 8080));
        IHost silent = await StartAsync(client, builder => builder.PublishService("orders", 8080));
        string[] both = [$"http://{AddressOf(healthy)}:8080", $"http://{AddressOf(silent)}:8080"];
        await Resolved.ToAsync(client, "http://orders", both);

        _hosts.CutOff(silent.Cluster());
        await Resolved.ToAsync(client, "http://orders", both[0]);
        Assert.That(client.Cluster().Members, Has.Count.EqualTo(3), "the suspect has not failed");

        _hosts.Network.Heal();
        await Resolved.ToAsync(client, "http://orders", both);
    }

    [Test]
    public async Task Schemes_and_endpoint_names_choose_among_the_endpoints_of_a_service()
    {
        IHost client = await StartClientAsync();
        IHost both = await StartAsync(client, builder => builder
            .PublishService("orders", 8080).PublishService("orders", 8443, "https").PublishService("orders", 9000, name: "admin"));
        IHost plain = await StartAsync(client, builder => builder.PublishService("orders", 8080).PublishService("plain", 8081));
        (IPAddress one, IPAddress two) = (AddressOf(both), AddressOf(plain));

        await Resolved.ToAsync(client, "http://orders", $"http://{one}:8080", $"http://{two}:8080");
        await Resolved.ToAsync(client, "https+http://orders", $"https://{one}:8443");
        await Resolved.ToAsync(client, "https+http://plain", $"http://{two}:8081");
        await Resolved.ToAsync(client, "http://_admin.orders", $"http://{one}:9000");
        await Resolved.ToAsync(client, "orders", $"{one}:8080", $"{one}:8443", $"{two}:8080");
    }

    [Test]
    public async Task Unknown_names_are_left_to_other_providers_until_a_member_publishes_them()
    {
        IHost client = await StartClientAsync(services: services => services.AddServiceDiscovery());
        await Resolved.ToAsync(client, "http://orders", "Unspecified/orders:80");

        IHost server = await StartAsync(client, builder => builder.PublishService("orders", 8080));

        await Resolved.ToAsync(client, "http://orders", $"http://{AddressOf(server)}:8080");
    }

    [Test]
    public async Task A_cluster_with_a_name_is_resolved_too()
    {
        IHost client = await _hosts.StartAsync(services =>
        {
            services.AddGossip("shop", _hosts.Quick("client"));
            services.AddGossipServiceDiscovery("shop", options => options.ShouldApplyHostNameMetadata = _ => true);
        });
        IHost server = await _hosts.StartAsync(services => services.AddGossip("shop", _hosts.Quick("server")).PublishService("orders", 8080));
        await server.Cluster("shop").JoinAsync([$"{client.Cluster("shop").LocalMember.EndPoint}"]);

        await Resolved.ToAsync(client, "http://orders", $"http://{server.Cluster("shop").LocalMember.EndPoint.Address}:8080");
        ServiceEndpointSource source = await client.Services.GetRequiredService<ServiceEndpointResolver>().GetEndpointsAsync("http://orders", CancellationToken.None);
        Assert.That(source.Endpoints.Single().Features.Get<IHostNameFeature>()!.HostName, Is.EqualTo("orders"));
    }

    [Test]
    public async Task Certificates_are_checked_against_the_name_of_the_service()
    {
        IHost client = await StartClientAsync();
        IHost server = await StartAsync(client, builder => builder.PublishService("orders", 8443, "https").PublishService("plain", 8080));
        await Resolved.ToAsync(client, "https+http://orders", $"https://{AddressOf(server)}:8443");

        Assert.That((await HostNameOfAsync("https+http://orders"), await HostNameOfAsync("https+http://plain")), Is.EqualTo(("orders", (string?)null)));

        async Task<string?> HostNameOfAsync(string name) =>
            (await client.Services.GetRequiredService<ServiceEndpointResolver>().GetEndpointsAsync(name, CancellationToken.None))
                .Endpoints.Single().Features.Get<IHostNameFeature>()?.HostName;
    }

    [Test]
    public async Task Services_stay_published_when_the_application_replaces_the_metadata()
    {
        IHost client = await StartClientAsync();
        IHost server = await StartAsync(client, builder => builder.PublishService("orders", 8080));
        string name = server.Cluster().LocalMember.Name;

        await server.Cluster().UpdateMetadataAsync("role=leader"u8.ToArray());

        NodeEvent change = await HostFixture.WaitForAsync(
            client.Cluster(), change => change.Member.Name == name && change.Member.Metadata.Span.StartsWith("role="u8) && ServiceRecord.Read(change.Member.Metadata.Span).Count > 0);
        Assert.That(ServiceRecord.ApplicationPart(change.Member.Metadata.Span).ToArray(), Is.EqualTo("role=leader"u8.ToArray()));
        await Resolved.ToAsync(client, "http://orders", $"http://{AddressOf(server)}:8080");
    }

    [Test]
    public async Task Services_and_tags_do_not_affect_each_other()
    {
        IHost client = await StartClientAsync();
        IHost server = await StartAsync(client, builder => builder
            .Configure(options => options.Tags = new Dictionary<string, string> { ["role"] = "web" }).PublishService("orders", 8080));
        string name = server.Cluster().LocalMember.Name, orders = $"http://{AddressOf(server)}:8080";
        await Resolved.ToAsync(client, "http://orders", orders);

        await server.Cluster().ChangeTagsAsync(tags => tags["role"] = "leader");

        Member member = (await HostFixture.WaitForAsync(client.Cluster(), change => change.Member.Name == name && change.Member.Tags["role"] == "leader")).Member;
        Assert.That(ServiceRecord.Read(member.Metadata.Span), Is.EqualTo((PublishedEndpoint[])[new("orders", 8080)]));
        Assert.That(await Resolved.NowAsync(client, "http://orders"), Is.EqualTo((string[])[orders]));
    }

    private Task<IHost> StartClientAsync(Action<GossipOptions>? configure = null, Action<IServiceCollection>? services = null) => _hosts.StartAsync(all =>
    {
        services?.Invoke(all);
        all.AddGossip(_hosts.Quick("client")).Configure(configure ?? (_ => { }));
        all.AddGossipServiceDiscovery();
    });

    private async Task<IHost> StartAsync(IHost client, Action<GossipBuilder> publish)
    {
        IHost host = await _hosts.StartAsync(services => publish(services.AddGossip(_hosts.Quick($"server-{Guid.NewGuid():N}"))));
        await host.Cluster().JoinAsync([$"{client.Cluster().LocalMember.EndPoint}"]);
        return host;
    }

    private static IPAddress AddressOf(IHost host) => host.Cluster().LocalMember.EndPoint.Address;
}
