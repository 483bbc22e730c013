using System.Diagnostics;
using System.Runtime.InteropServices;
using Gossip.ChaosTests.Network;
using Gossip.ChaosTests.Platforms;

namespace Gossip.ChaosTests.Deployments;

/// <summary>A real cluster of one node, as cluster.sh makes it.</summary>
internal sealed class KubernetesCluster : IAsyncDisposable
{
    private const string Programs =
        "kube-apiserver kube-controller-manager kube-scheduler kube-proxy kubelet kubectl etcd coredns containerd runc catatonit iptables";

    private readonly string _folder = TemporaryFolder.Create("cluster");
    private ChildProcess? _process;

    /// <summary>Its network namespace, which has routes to all pods and services.</summary>
    public string Namespace { get; } = Namespaces.NewName();

    /// <summary>What all pods have logged, also those that have ended.</summary>
    public IEnumerable<string> Log => Directory.GetFiles($"{_folder}/logs", "*.log", SearchOption.AllDirectories)
        .SelectMany(file => File.ReadLines(file).Prepend(file));

    private bool IsReady => _process!.Output.ToList().Contains("ready");

    public async Task StartAsync()
    {
        if ((await Shell.TryAsync($"for program in {Programs}; do command -v $program; done; test -d /sys/fs/cgroup/pids")).ExitCode != 0)
        {
            const string Reason = $"This needs version 1 of cgroups, and {Programs}. .ci/release names their packages.";
            Assert.That(Missing.IsFailure, Is.False, Reason);
            Assert.Ignore(Reason);
        }

        string script = Path.Combine(Repository.Root, "test/Gossip.ChaosTests/Deployments/cluster.sh");
        string dotnet = Path.GetFullPath($"{RuntimeEnvironment.GetRuntimeDirectory()}/../../..");
        await Shell.RunAsync($"ip netns add {Namespace}");
        _process = ChildProcess.Start(["nsenter", $"--net=/run/netns/{Namespace}", "bash", script, _folder, SiteProgram.Folder, dotnet]);
        await Eventually.Async(() => IsReady || _process.HasExited, 5 * Patience.Limit, "the cluster starts");
        Assert.That(IsReady, Is.True, _process.Transcript);
    }

    /// <summary>Runs a command of the shell in the node's network, with none of this machine's settings for Kubernetes.</summary>
    public async Task<string> RunAsync(string command)
    {
        var start = new ProcessStartInfo("nsenter", [$"--net=/run/netns/{Namespace}", "sh", "-ec", command]);
        start.Environment.Clear();
        start.Environment["PATH"] = Environment.GetEnvironmentVariable("PATH");
        start.Environment["HOME"] = _folder;
        start.Environment["KUBECONFIG"] = $"{_folder}/kubeconfig";
        (int exitCode, string output, string errors) = await ChildProcess.RunAsync(start, 4 * Patience.Limit);
        Assert.That(exitCode, Is.Zero, $"{command}\n{output}\n{errors}");
        return output.Trim();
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
