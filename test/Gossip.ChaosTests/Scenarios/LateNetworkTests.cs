using System.Net;
using Gossip.ChaosTests.Deployments;
using Gossip.ChaosTests.Network;
using Gossip.ChaosTests.Platforms;

namespace Gossip.ChaosTests.Scenarios;

/// <summary>After a power cut, web applications with a registry start before their machines have an address.</summary>
internal sealed class LateNetworkTests : ChaosTest
{
    private const int SecondPort = SiteClient.Port + 1;

    private readonly string _shared = TemporaryFolder.Create("late-network");

    [Test]
    public async Task Instances_that_start_before_their_network_meet_and_undo_no_logout()
    {
        VirtualNetwork network = await CreateNetworkAsync(2);
        (Host one, Host two) = (network.Hosts[0], network.Hosts[1]);
        CookieContainer leaving = new(), staying = new();
        await SaveSessionsAsync(two, leaving, staying);
        await Shell.RunAsync(string.Join('\n', network.Hosts.Select(host => $"ip -n {host.Namespace} address flush dev eth0")));

        Container first = await StartReadyAsync(one);
        Container sibling = Start(one, SecondPort);
        using var second = new SiteClient("second", one.Namespace, IPAddress.Loopback, SecondPort);
        await Eventually.Async(() => second.AnswersAsync("/health"));
        Container remote = Start(two);
        await Eventually.Async(() => remote.Transcript.Contains("reach it at 127.0.0.1", StringComparison.Ordinal));
        Assert.That(await GetAsync(first.Client, "/count", leaving), Is.EqualTo("2"), "the snapshot was loaded");
        Assert.That(await GetAsync(first.Client, "/logout", leaving), Is.Not.Null);

        await Task.WhenAll(network.Hosts.Select(host => network.ReaddressAsync(host, host.Index)));
        SiteClient[] all = [first.Client, second, remote.Client];
        string members = $"{one.EndPoint} {one.Address}:{Host.Port + 1} {two.EndPoint}";
        await Eventually.Async(
            async () =>
            {
                await AssertLogoutHoldsAsync(first.Client, second);
                return (await Task.WhenAll(all.Select(client => ServesWithAsync(client, members)))).All(serves => serves);
            },
            2 * Patience.Limit,
            "all serve, and list each other at their real addresses");

        Assert.That(await GetAsync(remote.Client, "/count", leaving), Is.EqualTo("1"), "the session stays cleared");
        Assert.That(await GetAsync(remote.Client, "/count", staying), Is.EqualTo("2"), "the other session is kept");
        Assert.That(first.Transcript + sibling.Transcript + remote.Transcript, Does.Not.Contain("Two nodes are named"));
    }

    /// <summary>While the instances move, a request may fail. But a logout that has succeeded on one instance holds on the other.</summary>
    private static async Task AssertLogoutHoldsAsync(SiteClient one, SiteClient other)
    {
        var cookies = new CookieContainer();
        if (await GetAsync(one, "/count", cookies) is not null && await GetAsync(other, "/logout", cookies) is not null)
        {
            Assert.That(await GetAsync(one, "/count", cookies), Is.Null.Or.EqualTo("1"));
        }
    }

    private static async Task<bool> ServesWithAsync(SiteClient client, string members) =>
        await GetAsync(client, "/members", new CookieContainer()) == members && await client.AnswersAsync("/count");

    private static async Task<string?> GetAsync(SiteClient client, string path, CookieContainer cookies) =>
        (await client.GetAsync(path, cookies)).Text;

    /// <summary>Leaves a snapshot in the registry, from which an instance could bring a session back.</summary>
    private async Task SaveSessionsAsync(Host host, params CookieContainer[] visitors)
    {
        await Shell.RunAsync($"""
            cd '{_shared}'
            cp -rL '{SiteProgram.Folder}' app
            chmod -R a+rX app
            install -d -o {Container.User} volume
            """);
        Container former = await StartReadyAsync(host);
        foreach (CookieContainer visitor in visitors)
        {
            Assert.That(await GetAsync(former.Client, "/count", visitor), Is.EqualTo("1"));
        }

        await former.Process.SignalAsync("TERM");
        Assert.That(await former.Process.ExitAsync(Patience.Limit), Is.Zero);
    }

    private async Task<Container> StartReadyAsync(Host host)
    {
        Container container = Start(host);
        await Eventually.Async(() => container.AnswersAsync("/health"));
        return container;
    }

    private Container Start(Host host, int port = SiteClient.Port)
    {
        var variables = new Dictionary<string, string>
        {
            ["GOSSIP_KEY"] = Convert.ToBase64String(new byte[32]),
            ["Gossip__Registry"] = "/data/gossip",
            ["Gossip__DistributedCache__SaveTime"] = "40s",
            ["ASPNETCORE_HTTP_PORTS"] = $"{port}",
        };
        return Keep(new Container(host, new ContainerSettings(variables, Patience.Limit) { Volume = "/data" }, _shared));
    }
}
