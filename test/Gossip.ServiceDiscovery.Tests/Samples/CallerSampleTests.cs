using System.Net;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Http.Resilience;

namespace Gossip.ServiceDiscovery.Tests.Samples;

/// <summary>The caller of docs/web/service-discovery.md gets an answer while an instance of its service is dead, but still listed.</summary>
public sealed class CallerSampleTests
{
    [Test]
    public async Task A_retry_goes_to_another_instance()
    {
        await using var hosts = new HostFixture();
        using var network = new FirstInstanceIsDead();
        IHost caller = await hosts.StartAsync(services =>
        {
            ServiceDiscoverySamples.Consume(services, new ConfigurationBuilder().Build());
            services.AddGossip(hosts.Quick("caller"));
            services.AddHttpClient("orders").ConfigurePrimaryHttpMessageHandler(() => network);
            services.PostConfigureAll<HttpStandardResilienceOptions>(options => options.Retry.Delay = TimeSpan.Zero);
        });
        string[] instances = [await StartInstanceAsync(hosts, "first", caller), await StartInstanceAsync(hosts, "second", caller)];
        await Resolved.ToAsync(caller, "https+http://orders", instances);
        using HttpClient client = caller.Services.GetRequiredService<IHttpClientFactory>().CreateClient("orders");

        using HttpResponseMessage response = await client.GetAsync(new Uri("/", UriKind.Relative));

        Assert.That(response.StatusCode, Is.EqualTo(HttpStatusCode.OK));
        Assert.That(network.Tried, Is.EquivalentTo(instances));
    }

    /// <summary>Returns the address at which it is published.</summary>
    private static async Task<string> StartInstanceAsync(HostFixture hosts, string name, IHost caller)
    {
        IHost host = await hosts.StartAsync(services => services.AddGossip(hosts.Quick(name)).PublishService("orders", 8080));
        await host.Cluster().JoinAsync([$"{caller.Cluster().LocalMember.EndPoint}"]);
        return $"http://{host.Cluster().LocalMember.EndPoint.Address}:8080";
    }

    /// <summary>Refuses all requests to the instance that is tried first, and answers the others.</summary>
    private sealed class FirstInstanceIsDead : HttpMessageHandler
    {
        public List<string> Tried { get; } = [];

        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
        {
            Tried.Add(request.RequestUri!.GetLeftPart(UriPartial.Authority));
            if (Tried[^1] == Tried[0])
            {
                throw new HttpRequestException("Connection refused");
            }

            return Task.FromResult(new HttpResponseMessage(HttpStatusCode.OK));
        }
    }
}
