using System.Globalization;

namespace Gossip.InteropTests.Processes;

/// <summary>
/// A network namespace with one private address of each family, and no way out. Programs in it can use their default ports, and find their
/// address themselves.
/// </summary>
internal sealed class PrivateMachine : IParticipant
{
    public const string Ipv4 = "10.77.0.1";
    public const string Ipv6 = "fd77::1";

    private const string Network = $"""
        set -e
        ip link set lo up
        ip link add v0 type veth peer name v1
        ip address add {Ipv4}/24 dev v0
        ip address add {Ipv6}/64 dev v0 nodad
        ip link set v0 up
        ip link set v1 up
        ip route add default dev v0
        """;

    private static readonly string[] s_namespaces = ["--user", "--map-root-user", "--net"];

    private readonly ChildProcess _holder =
        ChildProcess.Start("unshare", [.. s_namespaces, "sh", "-c", $"{Network}\necho ready\nread end"]);

    private PrivateMachine()
    {
    }

    /// <inheritdoc />
    public string Name => "machine";

    /// <inheritdoc />
    public string Address => Ipv4;

    /// <inheritdoc />
    public string Transcript => _holder.Transcript;

    /// <summary>What a command line begins with that runs on this machine.</summary>
    public string[] Enter =>
        ["nsenter", "--target", _holder.Id.ToString(CultureInfo.InvariantCulture), "--user", "--net", "--preserve-credentials"];

    /// <summary>Starts a machine, or skips the test if the system allows none.</summary>
    /// <param name="participants">Receives the process, even if it does not start.</param>
    public static async Task<PrivateMachine> StartAsync(Action<IParticipant> participants)
    {
        (int exitCode, _, string errors) = await ChildProcess.RunAsync("unshare", [.. s_namespaces, "sh", "-c", Network]);
        if (exitCode != 0)
        {
            string reason = $"This system does not allow a network namespace: {errors}";
            Assert.That(Missing.IsFailure, Is.False, reason);
            Assert.Ignore(reason);
        }

        var machine = new PrivateMachine();
        participants(machine);
        await machine._holder.Output.WaitForAsync(line => line == "ready", Patience.Limit, "the machine is ready");
        return machine;
    }

    /// <summary>Removes the default route, which leads nowhere. Some programs need it to choose their address.</summary>
    public async Task RemoveRouteAsync()
    {
        await RunAsync("ip", "route", "delete", "default");
        Assert.That(await RunAsync("ip", "route"), Does.Not.Contain("default"));
    }

    /// <summary>Runs a command to its end, and returns its output.</summary>
    public async Task<string> RunAsync(params string[] commandLine) => (await ChildProcess.RunAsync([.. Enter, .. commandLine])).Output;

    /// <inheritdoc />
    public ValueTask DisposeAsync() => _holder.DisposeAsync();
}
