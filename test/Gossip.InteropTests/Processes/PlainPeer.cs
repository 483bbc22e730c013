namespace Gossip.InteropTests.Processes;

/// <summary>A Go program that runs with exactly the command line of a test.</summary>
internal sealed class PlainPeer(string name, string address, IReadOnlyList<string> commandLine) : IParticipant
{
    /// <inheritdoc />
    public string Name => name;

    /// <inheritdoc />
    public string Address => address;

    /// <inheritdoc />
    public string Transcript => Process.Transcript;

    public ChildProcess Process { get; } = ChildProcess.Start(commandLine);

    /// <inheritdoc />
    public ValueTask DisposeAsync() => Process.DisposeAsync();
}
