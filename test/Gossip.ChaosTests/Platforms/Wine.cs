using System.Diagnostics;

namespace Gossip.ChaosTests.Platforms;

/// <summary>An imitation of Windows 10 in a folder of its own, with the Wine of test/Wine/install. Its programs end with it.</summary>
internal sealed class Wine : IAsyncDisposable
{
    private static readonly string s_run = Path.Combine(Repository.Root, "test", "Wine", "run");

    private readonly string _prefix = TemporaryFolder.Create("wine");
    private ChildProcess? _server;

    /// <summary>Returns a path of this machine as a program for Windows sees it.</summary>
    public static string PathOf(string path) => $"Z:{path.Replace('/', '\\')}";

    /// <summary>Fills the folder, which takes some seconds.</summary>
    public async Task BootAsync()
    {
        // Debian's Wine picks a random folder for the server's socket on first use. Two commands that start together could each pick their own.
        await ChildProcess.RunAsync(Command("wineserver", "--wait"), Patience.Limit);

        // The server stays in the foreground, so that it ends with the test host. A program that finds no server would start another one.
        _server = ChildProcess.Start(Command("wineserver", "--foreground", "--persistent"));
        await Eventually.Async(async () => (await ChildProcess.RunAsync(Command("wineserver", "--kill=0"), Patience.Limit)).ExitCode == 0);
        string log = Path.Combine(_prefix, "wineboot.log");
        ProcessStartInfo start = Run(["wineboot", "--init"], log);
        start.Environment["WINEDLLOVERRIDES"] = "mscoree=;mshtml="; // or it offers to download Mono and Gecko; .NET itself needs the first
        Assert.That((await ChildProcess.RunAsync(start, 3 * Patience.Limit)).ExitCode, Is.Zero, await File.ReadAllTextAsync(log));
    }

    /// <summary>Returns what starts a program. Its output goes to a file: Wine's services would inherit a pipe, and keep it open.</summary>
    public ProcessStartInfo Run(IEnumerable<string> commandLine, string log) =>
        Command(["sh", "-c", """exec wine64 "$@" </dev/null >"$0" 2>&1""", log, .. commandLine]);

    /// <inheritdoc />
    public async ValueTask DisposeAsync()
    {
        await ChildProcess.RunAsync(Command("wineserver", "--kill"), Patience.Limit);
        await (_server?.DisposeAsync() ?? default);
    }

    private ProcessStartInfo Command(params string[] words) => new(s_run, words) { Environment = { ["WINEPREFIX"] = _prefix } };
}
