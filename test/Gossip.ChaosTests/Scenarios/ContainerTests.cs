using Gossip.ChaosTests.Network;
using Gossip.ChaosTests.Nodes;

namespace Gossip.ChaosTests.Scenarios;

/// <summary>A process is killed and its interface deleted, as when a container ends, while the others call it through service discovery.</summary>
[NonParallelizable]
internal sealed class ContainerTests : ChaosTest
{
    private const int Kills = 10;
    private const double PromisedSeconds = 1.5;

    /// <summary>The timers alone take 1.25 s, so a busy machine can delay a single end beyond the promise. There the median must keep it.</summary>
    private static readonly bool s_isQuiet = Environment.GetEnvironmentVariable("GOSSIP_QUIET_MACHINE") == "1";

    [Test]
    public async Task All_others_soon_know_that_a_container_has_ended_and_stop_calling_it()
    {
        VirtualNetwork network = await CreateNetworkAsync(3);
        WebServiceNode[] observers = [await StartAsync("one", network, 0), await StartAsync("two", network, 1)];
        List<(double Known, double LastFailure)> ends = [];
        for (int i = 1; i <= Kills; i++)
        {
            WebServiceNode container = await StartAsync($"container-{i}", network, 2);
            await Eventually.Async(async () => await container.CountLinksAsync() == observers.Length);
            foreach (WebServiceNode observer in observers)
            {
                await Eventually.Async(async () => await observer.AskAsync(CancellationToken.None) == container.Name);
            }

            // A machine refuses connections until its interface is deleted. Every second time, not even that moment helps.
            bool refuses = i % 2 == 1;
            await network.ApplyAsync(host => host == container.Host && !refuses ? [$"tcp dport {Host.Port} tcp flags syn drop"] : []);
            ends.Add(await EndAsync(container, observers));
            Measured($"{container.Name}, {(refuses ? "refusing" : "silent")} at first: known to all after {ends[^1].Known:0.00} s, last failing request sent after {ends[^1].LastFailure:0.00} s");
            await network.HealAsync();
            await AddInterfaceAsync(network, container.Host);
        }

        int judged = s_isQuiet ? Kills - 1 : Kills / 2;
        Assert.That(ends.Select(end => end.Known).Order().ElementAt(judged), Is.LessThan(PromisedSeconds));
        Assert.That(ends.Select(end => end.LastFailure).Order().ElementAt(judged), Is.LessThan(PromisedSeconds));
        Assert.That(observers.SelectMany(observer => observer.Process.Output.ToList()), Has.None.Match("MemberFailed: (one|two)"));
    }

    /// <returns>The seconds from the kill until the last observer logged the failure, and until the last request that failed was sent.</returns>
    private static async Task<(double Known, double LastFailure)> EndAsync(WebServiceNode container, WebServiceNode[] observers)
    {
        using var giveUp = new CancellationTokenSource();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(20));
        List<(DateTime Sent, Task<string?> Answer)> requests = [];
        Task sending = SendAsync();

        DateTime killed = DateTime.UtcNow;
        await container.Process.KillAsync();
        await Shell.RunAsync($"ip -n {container.Host.Namespace} link delete eth0");
        DateTime[] known = await Task.WhenAll(observers.Select(observer => observer.WaitForLogAsync($" {container.Name} failed, ")));
        await Task.Delay(TimeSpan.FromSeconds(0.5));
        pace.Dispose();
        await sending;

        // A request to an address that is gone hangs. It counts as failed.
        giveUp.CancelAfter(TimeSpan.FromSeconds(0.5));
        string?[] answers = await Task.WhenAll(requests.Select(request => request.Answer));
        DateTime lastFailure = requests.Where((_, i) => answers[i] is null).Select(request => request.Sent).Append(killed).Max();
        return ((known.Max() - killed).TotalSeconds, (lastFailure - killed).TotalSeconds);

        async Task SendAsync()
        {
            while (await pace.WaitForNextTickAsync())
            {
                requests.AddRange(observers.Select(observer => (DateTime.UtcNow, observer.AskAsync(giveUp.Token))));
            }
        }
    }

    private static async Task AddInterfaceAsync(VirtualNetwork network, Host host) => await Shell.RunAsync($"""
        ip link add port{host.Index} netns {network.Hub} type veth peer name eth0 netns {host.Namespace}
        ip -n {network.Hub} link set port{host.Index} master hub up
        ip -n {host.Namespace} address add {host.Address}/16 dev eth0
        ip -n {host.Namespace} link set eth0 up
        {string.Join('\n', network.Hosts.Select(other => $"ip -n {other.Namespace} neighbour flush dev eth0"))}
        """);

    private async Task<WebServiceNode> StartAsync(string name, VirtualNetwork network, int host)
    {
        WebServiceNode node = Keep(new WebServiceNode(name, network.Hosts[host], seed: network.Hosts[0]));
        await node.WaitForLogAsync("Application started");
        return node;
    }
}
