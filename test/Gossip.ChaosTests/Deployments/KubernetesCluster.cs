using System.Diagnostics;

namespace Gossip.ChaosTests.Deployments;

/// <summary>A real cluster of one node, as cluster.sh makes it.</summary>
internal sealed class KubernetesCluster : IAsyncDisposable
{
    private const string Programs =
        "kube-apiserver kube-controller-manager kube-scheduler kube-proxy kubelet kubectl etcd coredns containerd runc catatonit iptables";

    private readonly IsolatedScript _script = new("cluster");

    /// <summary>Its network namespace, which has routes to all pods and services.</summary>
    public string Namespace => _script.Namespace;

    /// <summary>What all pods have logged, also those that have ended.</summary>
    public IEnumerable<string> Log => Directory.GetFiles($"{_script.Folder}/logs", "*.log", SearchOption.AllDirectories)
        .SelectMany(file => File.ReadLines(file).Prepend(file));

    public async Task StartAsync()
    {
        await IsolatedScript.RequireAsync(
            $"for program in {Programs}; do command -v $program; done; test -d /sys/fs/cgroup/pids",
            $"This needs version 1 of cgroups, and {Programs}. .ci/release names their packages.");
        await _script.StartAsync(5 * Patience.Limit);
    }

    /// <summary>Runs a command of the shell in the node's network, with none of this machine's settings for Kubernetes.</summary>
    public async Task<string> RunAsync(string command)
    {
        var start = new ProcessStartInfo("nsenter", [$"--net=/run/netns/{Namespace}", "sh", "-ec", command]);
        start.Environment.Clear();
        start.Environment["PATH"] = Environment.GetEnvironmentVariable("PATH");
        start.Environment["HOME"] = _script.Folder;
        start.Environment["KUBECONFIG"] = $"{_script.Folder}/kubeconfig";
        (int exitCode, string output, string errors) = await ChildProcess.RunAsync(start, 4 * Patience.Limit);
        Assert.That(exitCode, Is.Zero, $"{command}\n{output}\n{errors}");
        return output.Trim();
    }

    public ValueTask DisposeAsync() => _script.DisposeAsync();
}
