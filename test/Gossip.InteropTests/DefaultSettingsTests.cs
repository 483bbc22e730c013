using Gossip.InteropTests.Processes;

namespace Gossip.InteropTests;

/// <summary>
/// Each peer as its own manual starts it, on a machine with a private address. It then finds that address itself, and announces it in 16
/// bytes. A conflict in its log fails the test.
/// </summary>
[RequiresPeer("nsenter", Package = "util-linux")]
[RequiresPeer("ip", Package = "iproute2")]
internal sealed class DefaultSettingsTests : ClusterTest
{
    private const string AnyAddress = "0.0.0.0:7003";
    private const string SecondRpc = "-rpc-addr=127.0.0.1:7374";

    private PrivateMachine _machine = null!;

    [SetUp]
    public async Task StartMachineAsync() => _machine = await PrivateMachine.StartAsync(Add);

    [Test]
    [RequiresPeer("serf")]
    public async Task A_Serf_agent_keeps_running_when_a_node_joins()
    {
        PlainPeer serf = await StartPlainSerfAsync("one", $"{PrivateMachine.Ipv4}:7946");

        GossipAgent agent = await JoinAsync(serf, "net", AnyAddress);
        await SerfJoinsAsync(agent);

        await SerfSeesNewsAsync(agent);
        Assert.That(serf.Process.HasExited, Is.False);
        Assert.That((await agent.MemberAsync("one"))?.GetProperty("address").GetString(), Is.EqualTo(serf.Address));
    }

    [Test]
    [RequiresPeer("serf")]
    public async Task A_Serf_agent_that_joins_through_a_node_meets_the_other_agent()
    {
        PlainPeer first = await StartPlainSerfAsync("one", $"{PrivateMachine.Ipv4}:7946");
        GossipAgent agent = await JoinAsync(first, "net", AnyAddress);

        PlainPeer second = StartPeer(
            "two", $"{PrivateMachine.Ipv4}:7947", "serf", "agent", "-node=two", "-bind=0.0.0.0:7947", SecondRpc, $"-join={agent.Address}");
        await SerfListsAsync("one", SecondRpc);
        await _machine.RunAsync("serf", "tags", SecondRpc, "-set", "release=2");

        await SerfListsAsync("two", "-tag=release=2");
        await agent.WaitForAsync("updated", "two", Soon);
        await SerfJoinsAsync(agent);
        await SerfJoinsAsync(agent, SecondRpc);
        await SerfSeesNewsAsync(agent);
        Assert.That(new[] { first.Process.HasExited, second.Process.HasExited }, Has.All.False);
    }

    [Test]
    [RequiresPeer("serf")]
    public async Task A_Serf_agent_and_a_node_form_a_cluster_over_IPv6()
    {
        string address = $"[{PrivateMachine.Ipv6}]:7946";
        PlainPeer serf = await StartPlainSerfAsync("one", address, $"-bind={address}");

        GossipAgent agent = await JoinAsync(serf, "net", $"[{PrivateMachine.Ipv6}]:7003");
        await SerfJoinsAsync(agent);

        await SerfSeesNewsAsync(agent);
        Assert.That((await agent.MemberAsync("one"))?.GetProperty("address").GetString(), Is.EqualTo(address));
    }

    [Test]
    [RequiresPeer("prometheus-alertmanager")]
    [RequiresPeer("curl")]
    public async Task An_Alertmanager_keeps_its_name_when_a_node_joins()
    {
        string folder = TemporaryFolder.Create("alertmanager");
        string routes = Path.Combine(folder, "routes.yml");
        await File.WriteAllTextAsync(routes, "route: {receiver: none}\nreceivers: [{name: none}]\n");

        // It logs what its memberlist says only at the level debug.
        PlainPeer alerts = StartPeer(
            "alerts",
            $"{PrivateMachine.Ipv4}:9094",
            ["prometheus-alertmanager", $"--config.file={routes}", $"--storage.path={folder}", "--log.level=debug"]);
        await AlertmanagerListsAsync(alerts);

        GossipAgent agent = await JoinAsync(alerts, "net", AnyAddress, "--delegate-versions", "0,0,0");
        GossipAgent later = await JoinAsync(agent, "later", "0.0.0.0:7004", "--delegate-versions", "0,0,0");

        await AlertmanagerListsAsync(agent);
        await AlertmanagerListsAsync(later);
        Assert.That(alerts.Process.HasExited, Is.False);
    }

    [Test]
    [RequiresPeer("go", Package = "golang-go")]
    [RequiresMemberlist]
    public async Task A_Go_program_keeps_its_name_when_a_node_joins()
    {
        string program = await MemberlistProgram.BuiltAsync();
        PlainPeer peer = StartPeer("peer", $"{PrivateMachine.Ipv4}:7946", program, "--name", "peer", "--bind", "0.0.0.0:7946");
        await peer.Process.Output.WaitForAsync(line => AgentEvent.Parse(line).Kind == "started", Soon, "the peer starts");

        GossipAgent agent = await JoinAsync(peer, "net", AnyAddress, "--delegate-versions", "0,0,0");
        await peer.Process.WriteLineAsync($"join {agent.Address}");
        await peer.Process.Output.WaitForAsync(line => AgentEvent.Parse(line).Kind == "join-result", Soon, "the peer joins the node");
        await agent.Process.WriteLineAsync("meta news");

        await peer.Process.Output.WaitForAsync(line => AgentEvent.Parse(line).Meta == "news", Soon, "the peer sees the node's metadata");
        Assert.That(peer.Process.Output.ToList().Select(line => AgentEvent.Parse(line).Kind), Has.None.EqualTo("conflict"));
    }

    private async Task<GossipAgent> JoinAsync(IParticipant seed, string name, string bind, params string[] options)
    {
        GossipAgent agent = await GossipAgent.StartAsync(name, ["--join", seed.Address, .. options], Add, _machine.Enter, bind);
        AgentEvent result = await agent.Events.WaitForAsync(e => e.Kind == "join-result", Soon, $"{name} joins {seed.Name}");
        Assert.That(result.Json.GetProperty("contacted").GetInt32(), Is.EqualTo(1), $"{result.Json}");
        return agent;
    }

    /// <summary>Lets a Serf agent fetch all that the node knows of it.</summary>
    private async Task SerfJoinsAsync(GossipAgent agent, params string[] options) =>
        Assert.That(await _machine.RunAsync(["serf", "join", .. options, agent.Address]), Does.StartWith("Successfully joined"));

    private PlainPeer StartPeer(string name, string address, params string[] commandLine)
    {
        var peer = new PlainPeer(name, address, [.. _machine.Enter, .. commandLine]);
        Add(peer);
        return peer;
    }

    private async Task<PlainPeer> StartPlainSerfAsync(string name, string address, params string[] options)
    {
        PlainPeer serf = StartPeer(name, address, ["serf", "agent", $"-node={name}", .. options]);
        await SerfListsAsync(name);
        return serf;
    }

    private async Task SerfSeesNewsAsync(GossipAgent agent)
    {
        await agent.Process.WriteLineAsync("meta news");
        await SerfListsAsync(agent.Name, "-tag=role=news"); // Serf reads metadata without tags as a role
    }

    private Task SerfListsAsync(string name, params string[] options) => Eventually.Async(
        async () => (await _machine.RunAsync(["serf", "members", $"-name={name}", .. options])).Contains("alive", StringComparison.Ordinal),
        Soon,
        $"Serf lists {name} as alive {string.Join(' ', options)}");

    private Task AlertmanagerListsAsync(IParticipant member) => Eventually.Async(
        async () => (await _machine.RunAsync("curl", "--silent", "--noproxy", "*", "http://127.0.0.1:9093/api/v2/status"))
            .Contains(member.Address, StringComparison.Ordinal),
        Soon,
        $"the Alertmanager lists {member.Address}");
}
