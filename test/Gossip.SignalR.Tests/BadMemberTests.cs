using Microsoft.AspNetCore.SignalR;

namespace Gossip.SignalR.Tests;

/// <summary>Two healthy servers, beside an older one that loses half of its packets.</summary>
[Category("Long")]
[Category("Release")]
internal sealed class BadMemberTests : HubClusterTests
{
    [Test]
    public async Task Clients_of_healthy_servers_connect_join_groups_and_get_messages()
    {
        HubServer[] servers = [await Servers.StartServerAsync(), await Servers.StartServerAsync(), await Servers.StartServerAsync()];
        IServiceProvider[] hosts = [.. servers.Select(server => server.Services)];
        await servers[0].ConnectAsync();
        Servers.Hosts.Network.Impair(hosts, percent: 50);

        for (int round = 0; round < 30; round++)
        {
            TestClient client = await servers[1].ConnectAsync();
            await servers[2].Hub.Groups.AddToGroupAsync(client.Id, $"group {round}");
            await servers[2].Hub.Clients.Group($"group {round}").SendAsync("Say", "to the group");
            await servers[2].Hub.Clients.All.SendAsync("Say", "to all");

            Assert.That(await client.NextAsync(), Is.EqualTo("to the group"));
            Assert.That(await client.NextAsync(), Is.EqualTo("to all"));
        }

        Servers.Hosts.Network.Impair(hosts, percent: 0);
    }
}
