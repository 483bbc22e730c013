using System.Threading.Channels;
using Gossip.Hosting;
using Gossip.Jobs;
using Gossip.Messaging;
using Lamar.Microsoft.DependencyInjection;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.RateLimiting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.AspNetCore.Tests.Wiring;

/// <summary>Lamar knows no empty key, and no list under a key. <see cref="SharingTests"/> has the parts of the one line.</summary>
public sealed class LamarTests
{
    [Test]
    [Category("Medium")]
    public async Task Jobs_handlers_limits_and_a_second_cluster_work()
    {
        await using var apps = new Applications();
        var heard = Channel.CreateUnbounded<string>();
        WebApplication app = apps.Build(
            builder =>
            {
                builder.Host.UseLamar();
                builder.AddGossip().AddEventHandler<Worker>();
                builder.Services.AddSingleton(heard.Writer).AddScheduledJob<Worker>("* * * * * *").AddHostedServiceOnOneInstance<Service>();
                builder.Services.AddRateLimiter(limits => limits.AddGossipFixedWindowLimiter("few", window =>
                    (window.PermitLimit, window.Window) = (1, TimeSpan.FromHours(1))));
                builder.Services.AddGossip("other", options =>
                    (options.NodeName, options.BindEndPoints) = ("other", [new(System.Net.IPAddress.Loopback, 0)]))
                    .AddMessaging();
            },
            [.. apps.Production(), "Gossip:NodeName=web", "environment=Development"]);
        app.UseRateLimiter();
        app.MapGet("/", () => "served").RequireRateLimiting("few");
        app.MapGossip();
        await app.StartAsync().WaitAsync(Patience.Limit);

        HashSet<string> awaited = ["event", "job", "service"];
        while (awaited.Count > 0)
        {
            awaited.Remove(await heard.Reader.ReadAsync().AsTask().WaitAsync(Patience.Limit));
        }

        Assert.That(await apps.GetAsync(app, "/"), Is.EqualTo("served"));
        await Assert.ThatAsync(() => apps.GetAsync(app, "/"), Throws.TypeOf<HttpRequestException>());
        Assert.That(await apps.GetAsync(app, "/cluster"), Is.Not.Empty);
        Assert.That((app.Get<Messenger>().NodeName, app.Cluster().LocalMember.Name), Is.EqualTo(("web", "web")));
        Cluster other = app.Cluster("other");
        Assert.That(other.LocalMember.Name, Is.EqualTo("other"));
        await app.StopAsync().WaitAsync(Patience.Limit);
        Assert.That(other.LocalMember.State, Is.EqualTo(MemberState.Left));
    }

    [Test]
    public async Task A_host_without_the_one_line_or_a_messenger_has_its_dashboard()
    {
        await using var apps = new Applications();
        WebApplication app = apps.Build(
            builder =>
            {
                builder.Host.UseLamar();
                builder.Services.AddGossip(options => options.BindEndPoints = [new(System.Net.IPAddress.Loopback, 0)]);
            },
            "environment=Development");
        app.MapGossip();
        await app.StartAsync().WaitAsync(Patience.Limit);
        apps.Browser.DefaultRequestHeaders.Accept.ParseAdd("application/json");

        Assert.That(await apps.GetAsync(app, "/cluster"), Does.Contain("\"members\"").And.Not.Contain("Gossip shares"));
    }

    public sealed class Worker(ChannelWriter<string> heard) : IScheduledJob, IGossipEventHandler
    {
        public Task RunAsync(DateTimeOffset dueTime, CancellationToken cancellationToken) =>
            heard.WriteAsync("job", cancellationToken).AsTask();

        public ValueTask HandleAsync(NodeEvent change, CancellationToken cancellationToken) => heard.WriteAsync("event", cancellationToken);
    }

    public sealed class Service(ChannelWriter<string> heard) : BackgroundService
    {
        protected override Task ExecuteAsync(CancellationToken stoppingToken) => heard.WriteAsync("service", stoppingToken).AsTask();
    }
}
