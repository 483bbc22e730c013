namespace Gossip.CompatibilityTests.MixedCluster;

/// <summary>One process of <see cref="InstanceProgram"/>.</summary>
internal sealed class RunningInstance : WebProcess
{
    public RunningInstance(string name, string folder, ChildProcess process)
        : base(name, process)
    {
        Folder = folder;
        Http.Timeout = Patience.Limit;
    }

    /// <summary>The folder of its keys and its map file.</summary>
    public string Folder { get; }

    /// <summary>The address of its node.</summary>
    public string Seed { get; private set; } = "";

    /// <summary>Waits until its host has started.</summary>
    public async Task ReadyAsync()
    {
        string[] words = await FindUrlAsync("ready ");
        Seed = words[0];
    }

    /// <summary>The program stops at the end of its input, which also works on Windows.</summary>
    protected override Task RequestStopAsync()
    {
        Process.CloseInput();
        return Task.CompletedTask;
    }
}
