using Gossip.InteropTests.Processes;

namespace Gossip.InteropTests;

/// <summary>Consul and Nomad with their default gossip settings, on a machine without a route. Their update checks are off.</summary>
[RequiresPeer("nsenter", Package = "util-linux")]
[RequiresPeer("ip", Package = "iproute2")]
[Category("Long")]
[Category("Release")]
[NonParallelizable]
internal sealed class ConsulAndNomadTests : ClusterTest
{
    private const string Seed = $"{PrivateMachine.Ipv4}:8301";
    private const string Sessions = "http://127.0.0.1:8500/v1/session";

    private readonly string _folder = TemporaryFolder.Create("servers");
    private PrivateMachine _machine = null!;

    [SetUp]
    public async Task StartMachineAsync()
    {
        _machine = await PrivateMachine.StartAsync(Add);
        await _machine.RemoveRouteAsync();

        // Until the first server is elected, and while another one restarts.
        PeerLogs.Expect("No cluster leader", "No known Consul servers", "raft:");
    }

    [Test]
    [RequiresCondaPeer("consul")]
    [RequiresPeer("curl")]
    public async Task A_Consul_agent_that_restarts_quickly_keeps_its_sessions()
    {
        PlainPeer server = StartConsul(0);
        PlainPeer client = StartConsul(1);
        await PrintsAsync(@"go1 .*alive", "consul", "members");
        GossipAgent[] nodes = await JoinAsync("lan", "go1");
        await PrintsAsync(@"net1 .*alive", "consul", "members");
        await PrintsAsync("passing", "curl", "-s", "--noproxy", "*", "http://127.0.0.1:8500/v1/health/node/go1");
        await PrintsAsync("\"ID\"", "curl", "-s", "--noproxy", "*", "-X", "PUT", "-d", """{"Node":"go1"}""", $"{Sessions}/create");

        for (int restart = 0; restart < 3; restart++)
        {
            await KeepDownAsync(client, TimeSpan.FromSeconds(2.5));
            client = StartConsul(1);
            await PrintsAsync(@"net1 .*alive", "consul", "members", "-http-addr=127.0.0.1:8501");

            // A suspicion lasts 4 s. An agent that is killed again before it has refuted one has a single long outage.
            await Task.Delay(TimeSpan.FromSeconds(5), TimeProvider.System);
        }

        AssertNoFailure(server, nodes);
        Assert.That(await _machine.RunAsync("curl", "-s", "--noproxy", "*", $"{Sessions}/node/go1"), Does.Contain("\"ID\""));
    }

    [Test]
    [RequiresCondaPeer("nomad")]
    public async Task A_Nomad_server_that_restarts_quickly_does_not_fail_beside_refused_nodes()
    {
        PeerLogs.Expect("is not a server");
        PlainPeer server = StartNomad(0);
        PlainPeer other = StartNomad(1);
        await PrintsAsync(@"go1.global .*alive", "nomad", "server", "members");
        GossipAgent[] nodes = await JoinAsync("wan", "go1.global");

        await KeepDownAsync(other, TimeSpan.FromSeconds(12));
        StartNomad(1);
        await PrintsAsync(@"go0.global .*alive", "nomad", "server", "members", "-address=http://127.0.0.1:4647");

        AssertNoFailure(server, nodes);
        Assert.That(await _machine.RunAsync("nomad", "server", "members"), Does.Contain("go1").And.Not.Contain("net0"));
    }

    private static async Task KeepDownAsync(PlainPeer peer, TimeSpan outage)
    {
        await peer.Process.KillAsync();
        await Task.Delay(outage, TimeProvider.System);
    }

    private static void AssertNoFailure(PlainPeer server, GossipAgent[] nodes)
    {
        Assert.That(server.Transcript, Does.Contain("EventMemberJoin: go1").And.Not.Contain("EventMemberFailed"));
        Assert.That(nodes.SelectMany(node => node.Events.ToList()).Select(change => change.Kind), Has.None.EqualTo("failed"));
    }

    private Task<GossipAgent[]> JoinAsync(string preset, string member) => Task.WhenAll(Enumerable.Range(0, 2).Select(async number =>
    {
        GossipAgent node = await GossipAgent.StartAsync(
            $"net{number}", ["--join", Seed, "--relay", "--preset", preset], Add, _machine.Enter, $"0.0.0.0:{7000 + number}");
        await node.WaitForAsync("joined", member, Soon);
        return node;
    }));

    private PlainPeer StartConsul(int number) => Start("consul", number, "-config-file", number == 0 ? ["-server", "-bootstrap"] : [], $$"""
        ports { server = 83{{number}}0, serf_lan = 83{{number}}1, serf_wan = 83{{number}}2, http = {{8500 + number}}, dns = -1 }
        """);

    /// <summary>The servers wait for a third, and elect no leader. One would log errors of its own when it loses its quorum.</summary>
    private PlainPeer StartNomad(int number) => Start("nomad", number, "-config", ["-server", "-bootstrap-expect=3"], $$"""
        ports { rpc = 83{{number}}0, serf = 83{{number}}1, http = {{4646 + number}} }
        consul { auto_advertise = false, server_auto_join = false, client_auto_join = false }
        """);

    private PlainPeer Start(string program, int number, string fileOption, string[] options, string settings)
    {
        string file = Path.Combine(_folder, $"{number}.hcl");
        File.WriteAllText(file, $"disable_update_check = true\ndata_dir = \"{_folder}/{number}\"\n{settings}");
        string[] join = number == 0 ? [] : [$"-retry-join={Seed}", "-retry-interval=1s"];
        var peer = new PlainPeer(
            $"go{number}",
            $"{PrivateMachine.Ipv4}:83{number}1",
            [.. _machine.Enter, program, "agent", $"-node=go{number}", $"{fileOption}={file}", .. options, .. join]);
        Add(peer);
        return peer;
    }

    private Task PrintsAsync(string pattern, params string[] commandLine) => Eventually.Async(
        async () => Does.Match(pattern).ApplyTo(await _machine.RunAsync(commandLine)).IsSuccess,
        Soon,
        $"{string.Join(' ', commandLine)} prints {pattern}");
}
