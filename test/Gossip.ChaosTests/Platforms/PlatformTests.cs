using System.Net;
using System.Net.Sockets;
using Gossip.ChaosTests.Network;
using Gossip.Security;

namespace Gossip.ChaosTests.Platforms;

/// <summary>The networks and variables of platforms, imitated for processes that have only the one line. Their starts would disturb other tests.</summary>
[NonParallelizable]
internal sealed class PlatformTests : ChaosTest
{
    private readonly string _key = Convert.ToBase64String(Keyring.GenerateKey());
    private readonly string _etc = TemporaryFolder.Create("etc");
    private readonly CookieContainer _cookies = new();

    [SetUp]
    public void ResolveOnlyFromTheHostsFile()
    {
        File.WriteAllText(Path.Combine(_etc, "nsswitch.conf"), "passwd: files\nhosts: files\n");
        Publish("none", []);
    }

    /// <summary>A task's name is published when the task runs, so the first one finds nothing, or only itself.</summary>
    [Test]
    [Category("Release")]
    public async Task On_Swarm_instances_advertise_the_overlay_network([Values] bool findsItself)
    {
        IReadOnlyList<Host> hosts = await (await CreateNetworkAsync(2)).AddDefaultRoutesAsync();
        const string Seeds = "Gossip__Seeds=tasks.web";
        Publish("tasks.web", findsItself ? [hosts[0]] : []);
        SiteProcess first = await StartAsync(hosts[0], Seeds);
        await first.ShowsAsync("/members", findsItself ? $"{hosts[0].EndPoint}" : "172.18.0.3:7946");

        Publish("tasks.web", [hosts[0]]);
        SiteProcess second = await StartAsync(hosts[1], Seeds);

        await WorkTogetherAsync([first, second], hosts.Select(host => host.EndPoint));
    }

    /// <summary>An instance that is not told the platform finds the same address through its seed.</summary>
    [Test]
    [Category("Release")]
    public async Task On_Fly_instances_use_the_private_network_that_has_only_IPv6()
    {
        IReadOnlyList<Host> hosts = await (await CreateNetworkAsync(3, AddressFamily.InterNetworkV6)).AddDefaultRoutesAsync();
        SiteProcess first = await StartAsync(hosts[0], Variables(hosts[0]));
        Publish("shop.internal", [hosts[0]]);

        SiteProcess[] later = await Task.WhenAll(StartAsync(hosts[1], Variables(hosts[1])), StartAsync(hosts[2], "Gossip__Seeds=shop.internal"));

        await WorkTogetherAsync([first, .. later], hosts.Select(host => host.EndPoint));

        static string[] Variables(Host host) => ["FLY_APP_NAME=shop", $"FLY_MACHINE_ID=148e21ea7d358{host.Index}", $"FLY_PRIVATE_IP={host.Address}"];
    }

    [Test]
    [Category("Release")]
    public async Task On_App_Service_a_slot_is_one_cluster_over_TCP_on_private_ports()
    {
        VirtualNetwork network = await CreateNetworkAsync(3);
        IReadOnlyList<Host> hosts = network.Hosts;
        await network.ApplyAsync(_ => [Fault.Udp(), "tcp flags & (syn | ack) == syn tcp dport != 20000-20099 drop"]);
        (string production, string staging) = (TemporaryFolder.Create("home"), TemporaryFolder.Create("home"));
        SiteProcess first = await StartAsync(hosts[0], Variables(hosts[0], production, 20010));
        SiteProcess[] sites = [first, .. await Task.WhenAll(hosts.Skip(1).Select(host => StartAsync(host, Variables(host, production, 20010 + (2 * host.Index)))))];
        SiteProcess otherSlot = await StartAsync(hosts[0], Variables(hosts[0], staging, 20050));

        await WorkTogetherAsync(sites, [new(hosts[0].Address, 20010), new(hosts[1].Address, 20014), new(hosts[2].Address, 20016)]);
        Assert.That(await otherSlot.GetAsync("/members"), Is.EqualTo($"{hosts[0].Address}:20050"));
        await first.WaitForLineAsync($"The registry is the folder {production}/data/gossip. It depends on HOME");

        await sites[2].StopAsync();
        await first.ShowsAsync("/departed", "Left");
        await sites[1].Process.KillAsync();
        await first.ShowsAsync("/departed", "Failed Left");
        Assert.That(await first.GetAsync("/count"), Is.EqualTo("4"));

        static string[] Variables(Host host, string home, int port) =>
        [
            $"HOME={home}", "WEBSITE_SITE_NAME=shop", $"WEBSITE_INSTANCE_ID={new string((char)('a' + host.Index), 64)}",
            $"WEBSITE_PRIVATE_IP={host.Address}", $"WEBSITE_PRIVATE_PORTS={port},{port + 1}",
        ];
    }

    [Test]
    public async Task Under_IIS_a_session_outlives_overlapped_recycling()
    {
        Host host = (await CreateNetworkAsync(1)).Hosts[0];
        string[] variables = [$"Gossip__Registry={TemporaryFolder.Create("registry")}", "APP_POOL_ID=shop", "ASPNETCORE_IIS_PHYSICAL_PATH=shop"];
        SiteProcess old = await StartAsync(host, variables);
        SiteProcess recycled = await StartAsync(host, variables);
        await WorkTogetherAsync([old, recycled], [host.EndPoint, new(host.Address, Host.Port + 1)]);

        await old.StopAsync();
        SiteProcess third = await StartAsync(host, variables);
        await third.ShowsAsync("/members", $"{host.EndPoint} {host.Address}:{Host.Port + 1}");
        await third.ShowsAsync("/health", "Healthy");
        await recycled.StopAsync();

        Assert.That(await third.GetAsync("/count"), Is.EqualTo("3"));
    }

    /// <summary>Waits until all instances know each other at these addresses and are healthy. Then one visitor counts on each in turn.</summary>
    private static async Task WorkTogetherAsync(SiteProcess[] sites, IEnumerable<IPEndPoint> endPoints)
    {
        string members = string.Join(' ', endPoints.Select(endPoint => $"{endPoint}").Order(StringComparer.Ordinal));
        foreach ((string path, string text) in new[] { ("/members", members), ("/packets", "Reachable"), ("/health", "Healthy") })
        {
            await Task.WhenAll(sites.Select(site => site.ShowsAsync(path, text)));
        }

        for (int i = 0; i < sites.Length; i++)
        {
            Assert.That(await sites[i].GetAsync("/count"), Is.EqualTo($"{i + 1}"));
            Assert.That(await sites[i].GetAsync("/departed"), Is.Empty);
        }
    }

    /// <summary>Writes in place, because the file is mounted.</summary>
    private void Publish(string name, IEnumerable<Host> hosts) =>
        File.WriteAllLines(Path.Combine(_etc, "hosts"), ["127.0.0.1 localhost", .. hosts.Select(host => $"{host.Address} {name}")]);

    private async Task<SiteProcess> StartAsync(Host host, params string[] variables)
    {
        SiteProcess site = Keep(new SiteProcess(host, _etc, _cookies, [$"GOSSIP_KEY={_key}", .. variables]));
        await site.WaitForLineAsync("Application started");
        return site;
    }
}
