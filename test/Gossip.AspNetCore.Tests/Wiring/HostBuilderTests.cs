using System.Net;
using Autofac.Extensions.DependencyInjection;
using Gossip.AspNetCore.Settings;
using Gossip.AspNetCore.Tests.Samples;
using Gossip.Caching.Distributed;
using Gossip.Hosting;
using Gossip.Messaging;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Tests.Wiring;

/// <summary>The one line for <see cref="IHostBuilder"/> and a <c>Startup</c> class.</summary>
public sealed class HostBuilderTests
{
    public enum Setup
    {
        LineFirst,
        LineLast,
        Twice,
        Autofac,
    }

    [Test]
    [Category("Medium")]
    public async Task An_instance_with_Startup_shares_with_one_without([Values] Setup setup)
    {
        await using var apps = new Applications();
        WebApplication first = apps.Build(builder => Site.AddParts(builder.AddGossip().Services), apps.Production());
        Site.Map(first);
        await first.StartAsync().WaitAsync(Patience.Limit);
        using IHost second = Build(apps, setup, apps.Production(first));
        await second.StartAsync().WaitAsync(Patience.Limit);
        string address = second.Get<IServer>().Features.GetRequiredFeature<IServerAddressesFeature>().Addresses.Single();

        Assert.That(await apps.GetAsync(first, "/count") + await apps.Browser.GetStringAsync(new Uri($"{address}/count")), Is.EqualTo("12"));
        Assert.That(await apps.Browser.GetStringAsync(new Uri($"{address}/health")), Is.EqualTo("Healthy"));
        Assert.That(
            apps.Log.Entries.Select(entry => entry.Text.Trim()).Where(text => text.StartsWith("Gossip shares", StringComparison.Ordinal)),
            Is.EqualTo(new[] { first.Summary().Describe(1), second.Summary().Describe(2) }.Select(lines => string.Join(Environment.NewLine, lines))));
        await second.StopAsync().WaitAsync(Patience.Limit);
    }

    [Test]
    public async Task In_production_the_start_names_the_missing_settings()
    {
        await using var apps = new Applications();
        using IHost host = Build(apps, Setup.LineFirst);

        await Assert.ThatAsync(() => host.StartAsync(), Throws.TypeOf<OptionsValidationException>().With.Message.Contains("GOSSIP_KEY").And.Message.Contains("Gossip__Seeds"));
    }

    [Test]
    public async Task In_Development_instances_from_one_folder_find_each_other()
    {
        await using var apps = new Applications();
        string[] settings = ["environment=Development", $"Gossip:KeyFolder={TemporaryFolder.Create("keys")}"];
        using IHost first = Build(apps, Setup.LineFirst, settings), second = Build(apps, Setup.LineLast, settings);
        await first.StartAsync().WaitAsync(Patience.Limit);
        await second.StartAsync().WaitAsync(Patience.Limit);

        await Eventually.Async(() => first.OtherInstances() == 1);

        Assert.That(second.Get<Cluster>().IsEncrypted);
        await second.StopAsync().WaitAsync(Patience.Limit);
        await first.StopAsync().WaitAsync(Patience.Limit);
    }

    [Test]
    public async Task The_Host_of_a_WebApplicationBuilder_has_the_same_line([Values] bool isCalledOnBoth)
    {
        await using var apps = new Applications();

        WebApplication app = await apps.StartAsync(builder =>
        {
            builder.Host.AddGossip(options => options.Alone = true);
            _ = isCalledOnBoth ? builder.AddGossip() : null;
            builder.Services.AddSession();
        });

        Assert.That(app.Summary().Shared, Is.EqualTo(new[] { "login keys", "sessions" }));
        Assert.That(app.Services.GetServices<SharingSummary>(), Has.One.Items);
    }

    [Test]
    public async Task Factories_stay_apart_unless_the_test_sets_a_seed([Values] bool usesKestrel)
    {
        await using var first = new Factory(usesKestrel);
        await using var second = new Factory(usesKestrel, $"{first.Node.LocalMember.EndPoint}");
        using HttpClient client = first.CreateClient();

        Assert.That(await client.GetStringAsync("/count") + await client.GetStringAsync("/count"), Is.EqualTo("12"));
        Assert.That(first.Services.GetRequiredService<IOptions<GossipOptions>>().Value.SeedProvider, Is.Null);
        Assert.That(first.Services.GetRequiredService<LocalFolder>().IsTemporary);
        await Eventually.Async(() => second.Node.Members.Count == 2);
    }

    private static IHost Build(Applications apps, Setup setup, params string[] settings)
    {
        IHostBuilder builder = new HostBuilder()
            .ConfigureHostConfiguration(configuration => configuration.AddCommandLine(
                [$"Gossip:KeyFolder={TemporaryFolder.Create("keys")}", $"contentRoot={TemporaryFolder.Create("content")}", .. settings]))
            .ConfigureLogging(logging => logging.AddProvider(apps.Log))
            .ConfigureServices(BePatient);
        _ = setup == Setup.LineLast ? builder : builder.AddGossip();
        _ = setup == Setup.Autofac ? builder.UseServiceProviderFactory(new AutofacServiceProviderFactory()) : builder;
        builder.ConfigureWebHost(
            web => web.UseKestrel(server => server.Listen(IPAddress.Loopback, 0)).ConfigureServices(services => services.AddRouting()).UseStartup<Startup>(),
            options => options.SuppressEnvironmentConfiguration = true);
        return (setup is Setup.LineLast or Setup.Twice ? builder.AddGossip() : builder).Build();
    }

    private static void BePatient(IServiceCollection services) => services
        .Configure<GossipOptions>(options => options.Patient())
        .Configure<MessengerOptions>(options => options.StartTimeout = Patience.Limit)
        .Configure<GossipDistributedCacheOptions>(options => options.CatchUpTimeout = TimeSpan.FromMinutes(1));

    private sealed class Factory : WebApplicationFactory<Startup>
    {
        private readonly string? _seed;

        public Factory(bool usesKestrel, string? seed = null)
        {
            _seed = seed;
            if (usesKestrel)
            {
                UseKestrel(server => server.Listen(IPAddress.Loopback, 0));
            }
        }

        public Cluster Node => Services.GetRequiredService<Cluster>();

        protected override IHostBuilder CreateHostBuilder() =>
            Startup.CreateHostBuilder(["hostBuilder:reloadConfigOnChange=false"]).UseEnvironment(Environments.Development);

        protected override void ConfigureWebHost(IWebHostBuilder builder)
        {
            builder.UseContentRoot(TemporaryFolder.Create("content")).ConfigureLogging(logging => logging.ClearProviders()).ConfigureServices(BePatient);
            _ = _seed is null ? builder : builder.UseSetting("Gossip:Seeds", _seed);
        }
    }
}
