using System.Diagnostics;
using System.Globalization;
using System.Net.NetworkInformation;

namespace Gossip.ClusterBench.Machines;

/// <summary>One node in its own process and network namespace. A bridge in this process's namespace connects the machines.</summary>
internal sealed class Machine : IAsyncDisposable
{
    private const string Bridge = "machines";

    private readonly Process _process;
    private readonly string _cable;

    /// <summary>Creates the machine. Its node starts with <see cref="ConnectAsync"/>, and joins the seed if there is one.</summary>
    public Machine(string program, int number, Machine? seed)
    {
        Address = $"10.0.{number / 256}.{number % 256}";
        _cable = $"cable{number}";
        string script = $"""
            ip link add eth0 type veth peer name {_cable} netns {Environment.ProcessId}
            ip address add {Address}/16 dev eth0
            ip link set eth0 up
            ip link set lo up
            echo created
            read connected
            exec "$0" member {Address} {seed?.Address ?? Address}
            """;
        _process = Process.Start(new ProcessStartInfo("unshare", ["--net", "sh", "-ec", script, program])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        })!;
    }

    /// <summary>Also the name of its node.</summary>
    private string Address { get; }

    public static Task CreateBridgeAsync()
    {
        if (NetworkInterface.GetIsNetworkAvailable())
        {
            throw new InvalidOperationException("This command adds network interfaces. Give it its own namespace with 'unshare -rn'.");
        }

        return ChangeLinkAsync($"add name {Bridge} up type bridge");
    }

    /// <summary>Completes when the node has joined.</summary>
    public async Task ConnectAsync()
    {
        await ReadLineAsync();
        await ChangeLinkAsync($"set {_cable} master {Bridge} up");
        await _process.StandardInput.WriteLineAsync();
        await CountMembersAsync();
    }

    /// <summary>Drops all packets from and to this machine. Nothing closes or refuses a connection.</summary>
    public Task SilenceAsync() => ChangeLinkAsync($"set {_cable} nomaster");

    public async Task<int> CountMembersAsync() => int.Parse((await AskAboutAsync(this))[0], CultureInfo.InvariantCulture);

    /// <summary>Whether this node tells the state of a member. memberlist has no way to list its suspects.</summary>
    public async Task<bool> TellsStatesAsync() => (await AskAboutAsync(this)).Length > 1;

    /// <summary>Whether this node suspects the other, or has declared it failed.</summary>
    public async Task<bool> SuspectsAsync(Machine other) => (await AskAboutAsync(other))[1] != "alive";

    public double ResidentMegabytes()
    {
        _process.Refresh();
        return _process.WorkingSet64 / 1e6;
    }

    public async ValueTask DisposeAsync()
    {
        _process.Kill();
        await _process.WaitForExitAsync();
        _process.Dispose();
    }

    private static async Task ChangeLinkAsync(string arguments)
    {
        using var ip = Process.Start("ip", $"link {arguments}");
        await ip.WaitForExitAsync();
        if (ip.ExitCode != 0)
        {
            throw new InvalidOperationException($"'ip link {arguments}' has failed.");
        }
    }

    private async Task<string[]> AskAboutAsync(Machine member)
    {
        await _process.StandardInput.WriteLineAsync(member.Address);
        return (await ReadLineAsync()).Split(' ');
    }

    private async Task<string> ReadLineAsync() =>
        await _process.StandardOutput.ReadLineAsync() ?? throw new InvalidOperationException($"The node at {Address} has ended.");
}
