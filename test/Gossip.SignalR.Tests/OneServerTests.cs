using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.SignalR.Tests;

/// <summary>One server with nothing but SignalR itself: what an application is used to before it gets a second server.</summary>
internal sealed class OneServerTests : HubTests
{
    protected override async Task<HubServer> StartServerAsync(int number) =>
        number > 0 ? First : await HubServer.StartAsync(signalR => signalR.AddMessagePackProtocol());

    /// <summary>It stands for all clients without a user.</summary>
    [Test]
    public override async Task Null_in_a_list_of_users_is_ignored()
    {
        TestClient client = await First.ConnectAsync();
        await First.Hub.Clients.Users([null!]).SendAsync("Say", "hello");
        await AssertReceivedAsync([client], ["hello"]);
    }
}
