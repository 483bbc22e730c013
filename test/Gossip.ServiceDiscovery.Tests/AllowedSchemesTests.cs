using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.ServiceDiscovery.Tests;

/// <summary>The framework's list of allowed schemes applies to addresses with several.</summary>
public sealed class AllowedSchemesTests
{
    private readonly HostFixture _hosts = new();

    [TearDown]
    public async Task TearDown() => await _hosts.DisposeAsync();

    [TestCase("https+http://plain", false, "https", null)]
    [TestCase("https+http://both", false, "ftp", null)]
    [TestCase("https+http://both", false, "HTTP", "http")]
    [TestCase("http+https://both", false, "https", "https")]
    [TestCase("https+http://plain", true, "https", "http")]
    [TestCase("http://plain", false, "https", "http")]
    public async Task An_address_leads_to_its_first_allowed_scheme(string address, bool allowsAll, string allowed, string? expected)
    {
        IHost host = await _hosts.StartAsync(services =>
        {
            services.AddGossip(_hosts.Quick("a"))
                .PublishService("plain", 8080).PublishService("both", 8080).PublishService("both", 8443, "https");
            services.AddGossipServiceDiscovery().Configure<ServiceDiscoveryOptions>(options =>
            {
                options.AllowAllSchemes = allowsAll;
                options.AllowedSchemes = [allowed];
            });
        });
        string node = $"{host.Cluster().LocalMember.EndPoint.Address}";
        await Resolved.ToAsync(host, "https://both", $"https://{node}:8443");

        string[] endpoints = await Resolved.NowAsync(host, address);

        string? published = endpoints.SingleOrDefault(endpoint => endpoint.Contains(node, StringComparison.Ordinal));
        Assert.That(published?.Split(':')[0], Is.EqualTo(expected));
    }
}
