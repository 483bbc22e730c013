using System.Diagnostics;
using System.Globalization;

namespace Gossip.InstanceTests;

/// <summary>Runs the scripts of all tests in one process of the explorer, which compiles the code only once.</summary>
[SetUpFixture]
internal sealed class ExplorerProcess
{
    /// <summary>The process may run with the lowest priority on a busy machine.</summary>
    private static readonly TimeSpan Limit = TimeSpan.FromMinutes(40);

    private static ChildProcess s_process = null!;

    public static ProcessStartInfo StartInfo(params string[] arguments) => new("dotnet", [typeof(Program).Assembly.Location, .. arguments]);

    /// <summary>Runs a script, or that of a seed.</summary>
    /// <returns>"passed" and the exceptions that the checker has needed, or the rule that was broken; and the number of events.</returns>
    public static async Task<(string Result, long Events)> RunAsync(string script)
    {
        int earlier = s_process.Output.Count;
        await s_process.WriteLineAsync(script);
        string[] answer = (await s_process.Output.WaitForAsync(_ => true, Limit, $"'{script}' ends", from: earlier)).Split(' ', 2);
        return (answer[1], long.Parse(answer[0], CultureInfo.InvariantCulture));
    }

    public static async Task<string> ResultAsync(string script) => (await RunAsync(script)).Result;

    /// <summary>Returns all that happens in a run, and its result as the last line.</summary>
    public static async Task<string> TraceAsync(string script) => (await ResultAsync($"trace {script}")).Replace('\t', '\n');

    /// <summary>Runs a command of the explorer in a process of its own.</summary>
    public static async Task<string> CommandAsync(params string[] arguments)
    {
        (_, string output, string errors) = await ChildProcess.RunAsync(StartInfo(arguments), Limit);
        return output + errors;
    }

    [OneTimeSetUp]
    public static void Start() => s_process = ChildProcess.Start(StartInfo("serve"));

    [OneTimeTearDown]
    public static async Task StopAsync() => await s_process.DisposeAsync();
}
