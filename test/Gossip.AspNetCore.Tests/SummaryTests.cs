using System.Net.Http.Json;
using System.Text.Json;
using Gossip.AspNetCore.Tests.Samples;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore.Tests;

/// <summary>What the one line says at the start, and on the dashboard.</summary>
public sealed class SummaryTests
{
    private const string Alone = "Gossip:Alone=true";

    [Test]
    public async Task The_log_and_the_dashboard_say_what_how_many_instances_share()
    {
        await using var apps = new Applications();
        WebApplication first = await apps.StartAsync(WithSessions, apps.Production());
        WebApplication second = apps.Build(WithSessions, [.. apps.Production(first), "environment=Development"]);
        second.MapGossip();
        await second.StartAsync().WaitAsync(Patience.Limit);

        apps.Browser.DefaultRequestHeaders.Accept.ParseAdd("application/json");
        JsonElement page = await apps.Browser.GetFromJsonAsync<JsonElement>(second.Urls.Single() + "/cluster");

        const string Shared = "Gossip shares login keys, sessions.";
        Assert.That(
            apps.Log.Entries.Select(entry => entry.Text.Trim()).Where(text => text.StartsWith("Gossip shares", StringComparison.Ordinal)),
            Is.EqualTo(new[] { $"{Shared} No other instance is connected so far.", $"{Shared} There are 2 instances." }));
        Assert.That(page.GetProperty("sharing").EnumerateArray().Single().GetString(), Is.EqualTo($"{Shared} There are 2 instances."));

        static void WithSessions(WebApplicationBuilder builder) => builder.AddGossip().Services.AddSession();
    }

    [Test]
    public async Task Each_local_part_is_named_with_what_changes_it()
    {
        await using var apps = new Applications();
        WebApplication app = apps.Build(
            builder =>
            {
                builder.AddGossip().Services.AddRateLimiter(_ => { }).AddHostedService<Mailer>().AddSingleton<Prices>().AddHybridCache();
                builder.Services.AddRazorComponents().AddInteractiveServerComponents();
            },
            Alone);

        Assert.That(app.Summary().Local, Is.EqualTo(new[]
        {
            "IMemoryCache. For entries that a change must remove everywhere, use AddHybridCache().",
            "The framework's own rate limiters, if you use any. Limiters such as AddGossipFixedWindowLimiter count for all instances.",
            "Mailer: runs on every instance. To run on one, use AddHostedServiceOnOneInstance<Mailer>().",
            "Blazor Server circuits. Turn on sticky sessions in the load balancer.",
        }));
    }

    [Test]
    public async Task After_those_changes_nothing_is_called_local()
    {
        await using var apps = new Applications();

        WebApplication app = await apps.StartAsync(
            builder => builder.AddGossip().AddRateLimiting().Services.AddRateLimiter(_ => { }).AddHostedServiceOnOneInstance<Mailer>().AddHybridCache(), Alone);

        Assert.That(app.Summary().Local, Is.Empty);
    }

    [Test]
    public async Task A_first_start_in_Development_logs_no_warning_of_Gossip()
    {
        await using var apps = new Applications();

        await apps.StartAsync(builder => Site.AddParts(builder.AddGossip().Services), "environment=Development");

        Assert.That(apps.Log.Entries.Where(entry => entry.Level >= LogLevel.Warning).Select(entry => entry.Text), Is.All.Contains("No XML encryptor"));
    }

    private sealed class Mailer : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => Task.Delay(Timeout.Infinite, stoppingToken);
    }

    private sealed record Prices(IMemoryCache Cache);
}
