using System.Net.Http.Json;
using System.Text.Json;
using System.Threading.RateLimiting;
using Gossip.AspNetCore.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore.Tests.Wiring;

/// <summary>What the one line does besides sharing, and the switch of each.</summary>
public sealed class SideEffectTests
{
    private const string Alone = "Gossip:Alone=true";

    [Test]
    public async Task The_warm_up_has_a_switch([Values] bool isOn)
    {
        await using var apps = new Applications();

        WebApplication app = await apps.StartAsync(Alone, $"Gossip:WarmUp={isOn}");

        Assert.That(app.Services.GetServices<IHostedService>().OfType<WarmUp>().Count(), Is.EqualTo(isOn ? 1 : 0));
    }

    [Test]
    public async Task A_failed_warm_up_is_logged_and_does_not_fail_the_stop()
    {
        using var log = new RecordedLog();

        await new WarmUp(Task.FromException(new IOException()), log.CreateLogger("Gossip.AspNetCore")).StopAsync(CancellationToken.None);

        Assert.That(log.Entries.Where(entry => entry.Level == LogLevel.Warning).Select(entry => entry.Text), Has.One.Contains("Gossip:WarmUp"));
    }

    [Test]
    public async Task A_switch_that_is_not_true_or_false_stops_the_start([Values("WarmUp", "InstanceTags", "Checked", "Share:RateLimits")] string name)
    {
        await using var apps = new Applications();

        await Assert.ThatAsync(
            () => apps.StartAsync(Alone, $"Gossip:{name}=maybe"),
            Throws.TypeOf<OptionsValidationException>().With.Message.EqualTo($"Gossip:{name} is 'maybe', allowed is true or false"));
    }

    [Test]
    public async Task With_rate_limits_switched_off_the_global_limiter_is_untouched()
    {
        await using var apps = new Applications();
        using PartitionedRateLimiter<HttpContext> own = PartitionedRateLimiter.Create<HttpContext, int>(_ => RateLimitPartition.GetNoLimiter(0));

        WebApplication app = await apps.StartAsync(
            builder => builder.AddGossip().Services.AddRateLimiter(limiters => limiters.GlobalLimiter = own), Alone, "Gossip:Share:RateLimits=false");

        Assert.That(app.Get<IOptions<RateLimiterOptions>>().Value.GlobalLimiter, Is.SameAs(own));
    }

    [Test]
    public async Task The_dashboard_says_which_service_has_ended_before_it_was_opened()
    {
        await using var apps = new Applications();
        WebApplication watcher = apps.Build(builder => builder.AddGossip(), [.. apps.Production(), "environment=Development", "Gossip:NodeName=watcher"]);
        watcher.MapGossip();
        await watcher.StartAsync().WaitAsync(Patience.Limit);
        WebApplication orders = await apps.StartAsync([.. apps.Production(watcher), "Gossip:Application=Orders", "Gossip:NodeName=vm-1", "Gossip:Tags:zone=a"]);
        int port = new Uri(orders.Urls.Single()).Port;
        await Eventually.Async(() => watcher.Cluster().Members.Any(member => member.Name == "vm-1" && member.Tags.ContainsKey("pid")));
        await orders.StopAsync().WaitAsync(Patience.Limit);
        await Eventually.Async(() => watcher.Cluster().Members.Count == 1);

        apps.Browser.DefaultRequestHeaders.Accept.ParseAdd("application/json");
        JsonElement page = await apps.Browser.GetFromJsonAsync<JsonElement>(watcher.Urls.Single() + "/cluster");

        string gossip = typeof(Cluster).Assembly.GetName().Version!.ToString(3);
        string expected = $@"^Orders, version \d+\.\d+\.\d+(\+\w{{7}})?, Gossip {gossip}(\+\w{{7}})?, HTTP port {port}, process {Environment.ProcessId}$";
        Assert.That(Text("members", "service"), Does.Match(expected));
        Assert.That(Text("events", "service"), Does.Match(expected));
        Assert.That(Text("members", "about"), Is.EqualTo("zone=a"));

        string? Text(string part, string name) =>
            page.GetProperty(part).EnumerateArray().First(item => item.GetProperty("name").GetString() == "vm-1").GetProperty(name).GetString();
    }

    [Test]
    public async Task A_tag_of_the_application_is_not_replaced()
    {
        await using var apps = new Applications();

        IReadOnlyDictionary<string, string> tags = await TagsAsync(apps, "Gossip:Tags:version=blue");

        Assert.That(tags.Keys, Is.EquivalentTo(new[] { "app", "version", "gossip", "pid", "http" }));
        Assert.That(tags["version"], Is.EqualTo("blue"));
    }

    [TestCase("Gossip:InstanceTags=false")]
    [TestCase("Gossip:Metadata=own")]
    public async Task A_node_gets_no_tags_if_they_are_off_or_it_has_metadata(string setting)
    {
        await using var apps = new Applications();

        Assert.That(await TagsAsync(apps, setting), Is.Empty);
    }

    [Test]
    public async Task Tags_that_do_not_fit_are_left_out_and_logged()
    {
        await using var apps = new Applications();

        IReadOnlyDictionary<string, string> tags = await TagsAsync(apps, $"Gossip:Tags:own={new string('x', 490)}");

        Assert.That(tags.Keys.Single(), Is.EqualTo("own"));
        Assert.That(apps.Log.Entries.Select(entry => entry.Text), Has.One.Contains("leave no room"));
    }

    private static async Task<IReadOnlyDictionary<string, string>> TagsAsync(Applications apps, string setting)
    {
        WebApplication app = await apps.StartAsync(Alone, setting);
        await Task.WhenAll(app.Services.GetServices<IHostedService>().OfType<InstanceTags>().Select(tags => tags.ExecuteTask!)).WaitAsync(Patience.Limit);
        return app.Cluster().LocalMember.Tags;
    }
}
