using System.Net;
using Microsoft.AspNetCore.SignalR;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.SignalR.Tests;

/// <summary>
/// Microsoft.AspNetCore.SignalR.StackExchangeRedis with a Redis server of its own. What it does differently is listed in docs/signalr.md.
/// </summary>
[Category("Long")]
[RequiresPeer("redis-server")]
internal sealed class RedisHubTests : HubTests
{
    private readonly IPEndPoint _endPoint = FreePort.Next();
    private ChildProcess? _redis;

    [TearDown]
    public override async Task StopServersAsync()
    {
        await base.StopServersAsync();
        if (_redis is not null)
        {
            await _redis.DisposeAsync();
        }
    }

    /// <summary>It waits for half a minute, and then fails.</summary>
    [Test]
    public override Task Changing_the_groups_of_an_unknown_client_completes()
    {
        Assert.That(
            async () => await First.Hub.Groups.AddToGroupAsync("nobody", "chess").WaitAsync(TimeSpan.FromSeconds(2)), Throws.TypeOf<TimeoutException>());
        return Task.CompletedTask;
    }

    /// <summary>The exception is another one.</summary>
    [Test]
    public override async Task A_call_fails_when_its_client_disconnects()
    {
        (TestClient client, Task<int> call) = await CallWithoutAnswerAsync(Second, CancellationToken.None);
        await client.Connection.StopAsync();
        Assert.That(async () => await call.WaitAsync(TestClient.Enough), Throws.TypeOf<HubException>());
    }

    /// <summary>All messages arrive, but one for a client can overtake one for a group.</summary>
    [Test]
    public override async Task Messages_for_different_targets_arrive_in_order()
    {
        (TestClient[] clients, string[] sent) = await SendToDifferentTargetsAsync();
        Assert.That(await ReceivedAsync(clients), Is.All.EquivalentTo(sent));
    }

    protected override async Task<HubServer> StartServerAsync(int number)
    {
        if (_redis is null)
        {
            _redis = ChildProcess.Start(["redis-server", "--port", $"{_endPoint.Port}", "--bind", "127.0.0.1", "--save", "", "--appendonly", "no"]);
            await _redis.Output.WaitForAsync(line => line.Contains("Ready to accept", StringComparison.Ordinal), TestClient.Enough, "Redis starts");
        }

        return await HubServer.StartAsync(signalR => signalR.AddMessagePackProtocol().AddStackExchangeRedis($"{_endPoint}"));
    }

    /// <summary>Messages for different targets can overtake each other, so the last one does not show that all have arrived.</summary>
    protected override Task SettleAsync() => Task.Delay(200);
}
