using System.Diagnostics;

namespace Gossip.ChaosTests.Deployments;

/// <summary>A real container engine: Podman, in namespaces of its own, with the images of engine.sh.</summary>
internal sealed class Engine : IAsyncDisposable
{
    private const string Programs = "podman runc busybox iptables nginx docker-compose";

    private readonly IsolatedScript _script = new("engine");

    /// <summary>Its network namespace, which has the published ports, and routes to all containers.</summary>
    public string Namespace => _script.Namespace;

    public async Task StartAsync()
    {
        await IsolatedScript.RequireAsync(
            $"for program in {Programs}; do command -v $program; done",
            $"This needs {Programs}, the last in version 2 or later. .ci/release names their packages.");
        await _script.StartAsync(3 * Patience.Limit, "unshare", "--mount", "--cgroup", "--pid", "--fork", "--mount-proc", "--kill-child");
    }

    /// <summary>Runs a command of the shell beside the engine, and returns its output.</summary>
    public async Task<string> RunAsync(string command)
    {
        string first = (await File.ReadAllTextAsync($"/proc/{_script.ProcessId}/task/{_script.ProcessId}/children")).Trim();
        var start = new ProcessStartInfo("nsenter", ["--target", first, "--net", "--mount", "--cgroup", "--pid", "sh", "-ec", command])
        {
            Environment = { ["DOCKER_HOST"] = $"unix://{_script.Folder}/engine.sock", ["DOCKER_CONFIG"] = _script.Folder },
        };
        (int exitCode, string output, string errors) = await ChildProcess.RunAsync(start, 2 * Patience.Limit);
        Assert.That(exitCode, Is.Zero, $"{command}\n{output}\n{errors}");
        return output;
    }

    public ValueTask DisposeAsync() => _script.DisposeAsync();
}
