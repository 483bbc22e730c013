using System.Diagnostics;
using System.Runtime.InteropServices;
using Gossip.ChaosTests.Network;
using Gossip.ChaosTests.Platforms;

namespace Gossip.ChaosTests.Deployments;

/// <summary>A real container engine: Podman, in namespaces of its own, with the images of engine.sh.</summary>
internal sealed class Engine : IAsyncDisposable
{
    private const string Programs = "podman runc busybox iptables nginx docker-compose";

    private readonly string _folder = TemporaryFolder.Create("engine");
    private ChildProcess? _process;

    /// <summary>Its network namespace, which has the published ports, and routes to all containers.</summary>
    public string Namespace { get; } = Namespaces.NewName();

    private bool IsReady => _process!.Output.ToList().Contains("ready");

    public async Task StartAsync()
    {
        if ((await Shell.TryAsync($"for program in {Programs}; do command -v $program; done")).ExitCode != 0)
        {
            const string Reason = $"This needs {Programs}, the last in version 2 or later. .ci/release names their packages.";
            Assert.That(Missing.IsFailure, Is.False, Reason);
            Assert.Ignore(Reason);
        }

        string script = Path.Combine(Repository.Root, "test/Gossip.ChaosTests/Deployments/engine.sh");
        string dotnet = Path.GetFullPath($"{RuntimeEnvironment.GetRuntimeDirectory()}/../../..");
        await Shell.RunAsync($"ip netns add {Namespace}");
        _process = ChildProcess.Start(
        [
            "nsenter", $"--net=/run/netns/{Namespace}", "unshare", "--mount", "--cgroup", "--pid", "--fork", "--mount-proc", "--kill-child",
            "bash", script, _folder, SiteProgram.Folder, dotnet,
        ]);
        await Eventually.Async(() => IsReady || _process.HasExited, 3 * Patience.Limit, "the engine starts");
        Assert.That(IsReady, Is.True, _process.Transcript);
    }

    /// <summary>Runs a command of the shell beside the engine, and returns its output.</summary>
    public async Task<string> RunAsync(string command)
    {
        string first = (await File.ReadAllTextAsync($"/proc/{_process!.Id}/task/{_process.Id}/children")).Trim();
        var start = new ProcessStartInfo("nsenter", ["--target", first, "--net", "--mount", "--cgroup", "--pid", "sh", "-ec", command])
        {
            Environment = { ["DOCKER_HOST"] = $"unix://{_folder}/engine.sock", ["DOCKER_CONFIG"] = _folder },
        };
        (int exitCode, string output, string errors) = await ChildProcess.RunAsync(start, 2 * Patience.Limit);
        Assert.That(exitCode, Is.Zero, $"{command}\n{output}\n{errors}");
        return output;
    }

    public async ValueTask DisposeAsync()
    {
        if (_process is null)
        {
            return;
        }

        _process.CloseInput();
        await _process.ExitAsync(Patience.Limit);
        await _process.DisposeAsync();
        await Shell.RunAsync($"ip netns delete {Namespace}");
    }
}
