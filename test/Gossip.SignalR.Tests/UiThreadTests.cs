using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.SignalR.Tests;

/// <summary>On one server, these calls complete immediately, so applications block on them.</summary>
internal sealed class UiThreadTests : HubClusterTests
{
    [Test]
    public async Task A_UI_thread_can_wait_for_calls_that_reach_another_server()
    {
        HubServer first = await Servers.StartServerAsync();
        HubServer second = await Servers.StartServerAsync();
        TestClient client = await second.ConnectAsync();

        await UiContext.AssertNotNeededAsync(() => first.Hub.Groups.AddToGroupAsync(client.Id, "chess"));
        await UiContext.AssertNotNeededAsync(() => first.Hub.Clients.Group("chess").SendAsync("Say", "check"));

        Assert.That(await client.NextAsync(), Is.EqualTo("check"));
    }

    [Test]
    public async Task A_UI_thread_can_be_the_first_to_use_a_hub()
    {
        HubServer server = await Servers.StartServerAsync();
        await Servers.StartServerAsync();

        await UiContext.AssertNotNeededAsync(
            () => server.Services.GetRequiredService<IHubContext<UnmappedHub>>().Groups.AddToGroupAsync("connection", "chess"));
    }

    internal sealed class UnmappedHub : Hub;
}
