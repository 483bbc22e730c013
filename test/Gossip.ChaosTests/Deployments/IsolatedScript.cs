using System.Runtime.InteropServices;
using Gossip.ChaosTests.Network;
using Gossip.ChaosTests.Platforms;

namespace Gossip.ChaosTests.Deployments;

/// <summary>A script that runs a platform in a new network namespace. It prints "ready", and ends with its standard input.</summary>
internal sealed class IsolatedScript(string name) : IAsyncDisposable
{
    private ChildProcess? _process;

    public string Folder { get; } = TemporaryFolder.Create(name);

    public string Namespace { get; } = Namespaces.NewName();

    public int ProcessId => _process!.Id;

    private bool IsReady => _process!.Output.ToList().Contains("ready");

    /// <summary>Skips the test if a command of the shell fails. Where nothing may be missing, it fails the test.</summary>
    public static async Task RequireAsync(string command, string reason)
    {
        if ((await Shell.TryAsync(command)).ExitCode != 0)
        {
            Assert.That(Missing.IsFailure, Is.False, reason);
            Assert.Ignore(reason);
        }
    }

    /// <param name="limit">How long it may take to become ready.</param>
    /// <param name="wrapper">A command that runs the script's shell.</param>
    public async Task StartAsync(TimeSpan limit, params string[] wrapper)
    {
        string script = Path.Combine(Repository.Root, $"test/Gossip.ChaosTests/Deployments/{name}.sh");
        string dotnet = Path.GetFullPath($"{RuntimeEnvironment.GetRuntimeDirectory()}/../../..");
        await Shell.RunAsync($"ip netns add {Namespace}");
        _process = ChildProcess.Start(
            ["nsenter", $"--net=/run/netns/{Namespace}", .. wrapper, "bash", script, Folder, SiteProgram.Folder, dotnet]);
        await Eventually.Async(() => IsReady || _process.HasExited, limit, $"the {name} starts");
        Assert.That(IsReady, Is.True, _process.Transcript);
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
