using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Messaging;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Dashboard.Tests;

/// <summary>What the page tells an operator who opens it after a crash.</summary>
internal sealed class CrashTests
{
    private const string Service = "<b>Orders, version 1.2.0, HTTPS port 443, process 4711";

    [Test]
    public async Task The_data_names_the_service_and_explains_the_possible_loss()
    {
        await using Site site = await StartAsync("shop-1");
        await CrashAnotherAsync(site);

        JsonNode page = JsonNode.Parse((await site.GetAsync(accept: "application/json")).Body)!;

        Assert.That((string?)page["members"]!.AsArray().Single(member => (string?)member!["state"] == "failed")!["service"], Is.EqualTo(Service));
        Assert.That((string?)page["status"]!["messages"], Does.EndWith("0 missed. More may be missing, because a member crashed or was out of reach (once)."));
    }

    [Test]
    [Category("Long")]
    public async Task The_page_shows_the_service_with_the_member_and_the_event()
    {
        await using Site site = await StartAsync("shop-1", isReal: true);
        await CrashAnotherAsync(site);
        await using Chromium browser = await Chromium.StartAsync();
        await browser.OpenAsync(site.Address);

        await browser.WaitUntilAsync($"document.querySelector('#members tr[data-state=failed]')?.innerText.includes('{Service}') === true", Patience.Limit);
        await browser.WaitUntilAsync($"document.getElementById('events').innerText.includes('{Service}')", Patience.Limit);

        await browser.AttachPictureAsync("a crashed service");
        Assert.That(browser.Complaints, Is.Empty);
    }

    [Test]
    [Category("Long")]
    public async Task The_page_warns_while_the_seed_is_down_and_no_other_node_is_found()
    {
        using var seed = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        seed.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await using Site site = await StartAsync("shop-1", $"{seed.LocalEndPoint}", isReal: true);
        await using Chromium browser = await Chromium.StartAsync();
        await browser.OpenAsync(site.Address);
        await browser.WaitUntilAsync("document.body.innerText.includes('has found no other')", Patience.Limit);
        await browser.AttachPictureAsync("a node without its seed");

        await using Site other = await StartAsync("shop-2", $"{site.App.Services.GetRequiredService<Cluster>().LocalMember.EndPoint}");

        await browser.WaitUntilAsync("!document.body.innerText.includes('has found no other')", Patience.Limit);
        Assert.That(browser.Complaints, Is.Empty);
    }

    [Test]
    [Category("Long")]
    public async Task The_page_marks_a_member_that_keeps_crashing()
    {
        await using Site site = await StartAsync("shop-1", isReal: true);
        for (int crashes = 1; crashes <= 3; crashes++)
        {
            await CrashAnotherAsync(site, crashes);
        }

        await using Chromium browser = await Chromium.StartAsync();
        await browser.OpenAsync(site.Address);

        const string Row = "document.querySelector('#members tr[data-name=vm-ae8dd3]')";
        await browser.WaitUntilAsync($"{Row}?.innerText.includes('Unstable. Its process crashes') === true", Patience.Limit);
        await browser.AttachPictureAsync("a crash loop");
        Assert.That(browser.Complaints, Is.Empty);
    }

    private static async Task CrashAnotherAsync(Site site, int crashes = 1)
    {
        Messenger messenger = site.App.Services.GetRequiredService<Messenger>();
        await using Site other = await StartAsync(
            "vm-ae8dd3", $"{messenger.Cluster.LocalMember.EndPoint}", new() { ["app"] = "<b>Orders", ["version"] = "1.2.0", ["https"] = "443", ["pid"] = "4711" });
        await Eventually.Async(() => messenger.LinkCount == 1);
        await other.App.Services.GetRequiredService<Cluster>().ShutdownAsync();
        await Eventually.Async(() => messenger.GetStatistics().Gaps == crashes && messenger.Cluster.Members.Count == 1);
    }

    private static Task<Site> StartAsync(string name, string? seed = null, Dictionary<string, string>? tags = null, bool isReal = false) => Site.StartAsync(
        app => app.MapGossip(),
        isReal: isReal,
        services: services => services.AddGossip(options =>
        {
            options.NodeName = name;
            options.Tags = tags ?? [];
            options.BindEndPoints = [new IPEndPoint(IPAddress.Loopback, 0)];
            options.Seeds = seed is null ? [] : [seed];
        }).AddMessaging());
}
