using System.Diagnostics;

namespace Gossip.PackagingTests;

/// <summary>Runs a command as a terminal on Linux does: in a process group of its own, all of which gets Ctrl+C.</summary>
internal static class Terminal
{
    /// <summary>Tests that run in the background of a script would pass on that SIGINT is ignored.</summary>
    public static ProcessStartInfo Dotnet(string folder, string[] arguments) =>
        new("setsid", ["env", "--default-signal=INT", "dotnet", .. arguments])
        {
            WorkingDirectory = folder,
            Environment = { ["MSBUILDDISABLENODEREUSE"] = "1", ["DOTNET_CLI_USE_MSBUILD_SERVER"] = "0" },
        };

    public static async Task PressCtrlCAsync(ChildProcess command) =>
        Assert.That((await ChildProcess.RunAsync("sh", ["-c", $"kill -s INT -- -{command.Id}"])).ExitCode, Is.Zero);
}
