using Gossip.AspNetCore.Tests.Samples;
using Gossip.AspNetCore.Tests.Wiring;
using Gossip.Messaging;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Distributed;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore.Tests.Checks;

/// <summary>A real instance that has lost Gossip's hosted services. <see cref="FactoryTests"/> has the test hosts.</summary>
[Category("Medium")]
public sealed class StartCheckTests
{
    private const string Cause = "hosted services were removed";

    [Test]
    public async Task An_instance_that_starts_without_Gossip_names_the_cause([Values] bool inContainer)
    {
        await using var apps = new Applications();

        WebApplication app = await apps.StartAsync(
            builder =>
            {
                Site.AddParts(builder.AddGossip().Services);
                if (inContainer)
                {
                    builder.Host.ConfigureContainer<IServiceCollection>(services => services.RemoveAll<IHostedService>());
                }
                else
                {
                    builder.Services.RemoveAll<IHostedService>();
                }
            },
            apps.Production());

        IDistributedCache cache = app.Get<IDistributedCache>();
        Assert.That(apps.Log.Entries.Where(entry => entry.Level == LogLevel.Error).Select(entry => entry.Text), Has.One.Contains(Cause));
        await Assert.ThatAsync(() => cache.GetAsync("cart"), Throws.TypeOf<MapBehindException>().With.Message.Contains(Cause));
        await Assert.ThatAsync(() => cache.SetAsync("cart", [1]), Throws.TypeOf<MapBehindException>().With.Message.Contains(Cause));
        Assert.That((await app.Get<HealthCheckService>().CheckHealthAsync()).Status, Is.EqualTo(HealthStatus.Unhealthy));
    }
}
